package certs

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/store/command"
)

// certificateService manages uploaded certificates and the DNS account.
type certificateService struct{ *Manager }

// CertificatePurpose returns the encryption purpose that binds a private key to its certificate.
func CertificatePurpose(id cluster.CertificateID) string { return "certificate/" + string(id) }

func (s *certificateService) Certificates(ctx context.Context) ([]cluster.Certificate, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	out := []cluster.Certificate{}
	for c := range st.Certificates() {
		out = append(out, withoutKey(c))
	}
	return out, nil
}

func withoutKey(c *cluster.Certificate) cluster.Certificate {
	out := *c
	out.Key = cluster.Secret{}
	return out
}

func (s *certificateService) AddCertificate(ctx context.Context, in api.AddCertificate) (*api.AddedCertificate, error) {
	up, err := identity.ParseUpload(time.Now(), []byte(in.Certificate.Reveal()), []byte(in.Key.Reveal()), []byte(in.Chain.Reveal()))
	if err != nil {
		return nil, err
	}
	if up.Key, err = s.Sealer.Seal(up.KeyPEM, CertificatePurpose(up.ID)); err != nil {
		return nil, err
	}
	if _, err := s.Store.Propose(ctx, command.PutCertificate{By: s.By(ctx), Certificate: up.Certificate}); err != nil {
		return nil, err
	}
	kept, err := s.Store.State().Certificate(up.ID)
	if err != nil {
		return nil, err
	}
	return &api.AddedCertificate{Certificate: withoutKey(kept), Alone: up.MissingChain}, nil
}

func (s *certificateService) RemoveCertificate(ctx context.Context, id cluster.CertificateID) error {
	_, err := s.Store.Propose(ctx, command.RemoveCertificate{By: s.By(ctx), ID: id})
	return err
}

// uploaded returns a certificate's chain and decrypted key as PEM for the routers, and its creation time.
func (n *nodeCalls) uploaded(st *cluster.State, id cluster.CertificateID) ([]byte, time.Time, error) {
	c, err := st.Certificate(id)
	if err != nil {
		return nil, time.Time{}, err
	}
	key, err := n.Sealer.Open(c.Key, CertificatePurpose(id))
	if err != nil {
		return nil, time.Time{}, err
	}
	return append([]byte(c.Chain), key...), c.CreatedAt, nil
}
