package api

import (
	"context"
	"fmt"
	"time"

	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
)

// CertificateService manages uploaded certificates and the DNS provider account.
type CertificateService interface {
	// Certificates lists the uploaded certificates, without their keys.
	Certificates(ctx context.Context) ([]cluster.Certificate, error)
	// AddCertificate stores a certificate and replaces any with the same names. It returns KindInvalid if clients would
	// reject it.
	AddCertificate(ctx context.Context, in AddCertificate) (*AddedCertificate, error)
	// RemoveCertificate is refused (KindConflict) while a wildcard domain needs it.
	RemoveCertificate(ctx context.Context, id cluster.CertificateID) error
	// DNSAccount shows the account at a DNS provider, without its secret. Provider is "" if there is none.
	DNSAccount(ctx context.Context) (*DNSAccountInfo, error)
	// SetDNSAccount replaces the account after it has created and deleted a test record.
	SetDNSAccount(ctx context.Context, in SetDNSAccount) (*DNSAccountInfo, error)
	// RemoveDNSAccount deletes the account. Its certificate is served until its renewal would be due.
	RemoveDNSAccount(ctx context.Context) error
}

// SetDNSAccount describes an account at a DNS provider; see cluster.DNSAccount.
type SetDNSAccount struct {
	Provider string           `json:"provider"`
	KeyID    string           `json:"key_id,omitempty"`
	Server   string           `json:"server,omitempty"`
	Secret   cluster.Redacted `json:"secret"`
}

// DNSAccountInfo is the account with the status of the certificate that is ordered through it.
type DNSAccountInfo struct {
	cluster.DNSAccount
	// Host is the wildcard for all names directly under the apps' domain. It is "" if no public CA signs these.
	Host cluster.Hostname `json:"host,omitempty"`
	// Certificate is the certificate in use, valid until Expires; "" if there is none yet.
	Certificate cluster.CertificateID `json:"certificate,omitempty"`
	Expires     time.Time             `json:"expires,omitzero"`
	LastError   string                `json:"last_error,omitempty"`
	NextTry     time.Time             `json:"next_try,omitzero"`
	// Warning is set by SetDNSAccount if the provider accepted the test record, but DNS did not serve it in time.
	Warning string `json:"warning,omitempty"`
}

// AddCertificate holds PEM text: the certificate, its chain and its key, in any order and
// spread over the fields in any way.
type AddCertificate struct {
	Certificate cluster.Redacted `json:"certificate"`
	Key         cluster.Redacted `json:"key,omitempty"`
	Chain       cluster.Redacted `json:"chain,omitempty"`
}

// AddedCertificate describes an uploaded certificate.
type AddedCertificate struct {
	cluster.Certificate
	// Alone is set if the upload had no intermediate certificate, which some clients need.
	Alone bool `json:"alone,omitempty"`
}

type certificateInput struct {
	ID cluster.CertificateID `path:"id" doc:"The certificate's ID"`
}

var (
	listCertificatesRoute = rest.Declare[paging.Query, []cluster.Certificate]("GET /v1/certificates",
		"list-certificates", "List uploaded certificates, without private keys", rest.OnCluster(cluster.RoleViewer))
	addCertificateRoute = rest.Declare[withBody[AddCertificate], *AddedCertificate]("POST /v1/certificates",
		"add-certificate", "Upload a certificate for the domains it covers", rest.OnCluster(cluster.RoleOperator))
	removeCertificateRoute = rest.Declare[certificateInput, rest.NoContent]("DELETE /v1/certificates/{id}",
		"remove-certificate", "Remove an uploaded certificate", rest.OnCluster(cluster.RoleOperator))
	showDNSAccountRoute = rest.Declare[noInput, *DNSAccountInfo]("GET /v1/dns-account", "show-dns-account",
		"Show the DNS provider account used for DNS-01 challenges", rest.OnCluster(cluster.RoleOperator))
	setDNSAccountRoute = rest.Declare[withBody[SetDNSAccount], *DNSAccountInfo]("PUT /v1/dns-account",
		"set-dns-account", "Set a DNS provider and order a wildcard certificate for the apps domain",
		rest.OnCluster(cluster.RoleOperator)).WithTimeout(3 * time.Minute) // providers apply changes slowly
	removeDNSAccountRoute = rest.Declare[noInput, rest.NoContent]("DELETE /v1/dns-account", "remove-dns-account",
		"Remove the DNS provider account", rest.OnCluster(cluster.RoleOperator))
)

func addCertificateRoutes(t *rest.Table, s CertificateService) {
	rest.HandleList(t, listCertificatesRoute, searchable("certificates",
		s.Certificates,
		func(c *cluster.Certificate) (paging.Key, string) {
			return paging.Key{Text: string(c.ID)}, fmt.Sprint(c.Names)
		}))
	rest.Handle(t, addCertificateRoute, s.AddCertificate)
	rest.Perform(t, removeCertificateRoute, s.RemoveCertificate)
	rest.Handle(t, showDNSAccountRoute, s.DNSAccount)
	rest.Handle(t, setDNSAccountRoute, s.SetDNSAccount)
	rest.Perform(t, removeDNSAccountRoute, s.RemoveDNSAccount)
}

func (c *Client) Certificates(ctx context.Context) ([]cluster.Certificate, error) {
	return listCertificatesRoute.Call(ctx, c.rest, paging.Query{})
}

func (c *Client) AddCertificate(ctx context.Context, in AddCertificate) (*AddedCertificate, error) {
	return addCertificateRoute.Call(ctx, c.rest, withBody[AddCertificate]{in})
}

func (c *Client) RemoveCertificate(ctx context.Context, id cluster.CertificateID) error {
	return removeCertificateRoute.Send(ctx, c.rest, certificateInput{id})
}

func (c *Client) DNSAccount(ctx context.Context) (*DNSAccountInfo, error) {
	return showDNSAccountRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) SetDNSAccount(ctx context.Context, in SetDNSAccount) (*DNSAccountInfo, error) {
	return setDNSAccountRoute.Call(ctx, c.rest, withBody[SetDNSAccount]{in})
}

func (c *Client) RemoveDNSAccount(ctx context.Context) error {
	return removeDNSAccountRoute.Send(ctx, c.rest, noInput{})
}
