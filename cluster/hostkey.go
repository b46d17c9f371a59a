package cluster

// HostKey is the SSH host key that all servers share.
type HostKey struct {
	// PublicKey is in the format of authorized_keys.
	PublicKey string `json:"public_key"`
	// Seed is the Ed25519 private key of RFC 8032.
	Seed Secret `json:"seed"`
}

// HostKey returns the cluster's SSH host key, or nil before it is first needed.
func (s *State) HostKey() *HostKey { return s.hostKey }

// PutHostKey replaces the SSH host key.
func (d *Draft) PutHostKey(k *HostKey) { d.s.hostKey = k }
