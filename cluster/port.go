package cluster

// PublicPort is a TCP port on which the routers accept connections for an app.
type PublicPort struct {
	// Public is unique in the cluster. Target is the port in the container.
	Public int `json:"public"`
	Target int `json:"target"`
	// Allow lists the addresses and CIDR ranges of the clients, and is never empty.
	Allow []string `json:"allow"`
}
