package domains

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/ui/humanize"
	"paas/ui/web"
)

type certificatesPage struct {
	Certificates []cluster.Certificate
	// Account is nil if the user may not see it.
	Account   *api.DNSAccountInfo
	Providers []string
	Domain    cluster.Hostname
	// CA is the PEM certificate of the cluster's internal CA.
	CA string
}

func showCertificates(ctx context.Context, v *web.Visit) (*web.View, error) {
	all, err := v.API.Certificates(ctx)
	if err != nil {
		return nil, err
	}
	p := &certificatesPage{Certificates: all, Providers: cluster.DNSProviders(), Domain: v.Status.Domain, CA: v.Status.EdgeCA}
	if v.May("show-dns-account", "") {
		if p.Account, err = v.API.DNSAccount(ctx); err != nil {
			return nil, err
		}
	}
	return certificatesView(v).With("paas certs", p), nil
}

func certificatesView(v *web.Visit) *web.View {
	return v.ClusterView("certificates", "Certificates", "/certificates")
}

// saved shows that a change was made, with a warning unless it is "".
func saved(v *web.Visit, heading, warning, command string) *web.View {
	o := &web.Outcome{Heading: heading, Back: "/certificates"}
	if warning != "" {
		o.Notes = []string{humanize.Capital(warning)}
	}
	return web.OutcomeView(certificatesView(v), o, command)
}

func addCertificate(ctx context.Context, v *web.Visit) (*web.View, error) {
	f := v.Form()
	added, err := v.API.AddCertificate(ctx, api.AddCertificate{Certificate: cluster.Redacted(f.Text("certificate")), Key: cluster.Redacted(f.Text("private-key"))})
	if err != nil {
		return nil, err
	}
	warning := ""
	if added.Alone {
		warning = "It has no intermediate certificate, which some clients need. If its issuer has one, upload both."
	}
	return saved(v, "The certificate is in use", warning, "paas certs add FILE"), nil
}

func askRemoveCertificate(_ context.Context, v *web.Visit) (*web.View, error) {
	return web.Confirm(certificatesView(v), &web.Confirmation{Question: "Remove this certificate?",
		Text:   []string{"Its private key is deleted, and its domains get automatic certificates again."},
		Action: v.Request.URL.EscapedPath(), Button: "Remove", Keep: "Cancel", Back: "/certificates", Risky: true}, "paas certs remove ID"), nil
}

func removeCertificate(ctx context.Context, v *web.Visit) (string, error) {
	return "/certificates", v.API.RemoveCertificate(ctx, cluster.CertificateID(v.Request.PathValue("id")))
}

func setDNSAccount(ctx context.Context, v *web.Visit) (*web.View, error) {
	f := v.Form()
	info, err := v.API.SetDNSAccount(ctx, api.SetDNSAccount{Provider: f.Text("provider"), KeyID: f.Text("key-id"), Server: f.Text("server"),
		Secret: cluster.Redacted(f.Text("secret"))})
	if err != nil {
		return nil, err
	}
	return saved(v, "The DNS provider is saved", info.Warning, "paas certs dns"), nil
}

func askRemoveDNSAccount(_ context.Context, v *web.Visit) (*web.View, error) {
	return web.Confirm(certificatesView(v), &web.Confirmation{Question: "Remove the DNS provider?",
		Text:   []string{"The wildcard certificate is served until its renewal would be due. Then each app gets its own."},
		Action: "/dns-provider/remove", Button: "Remove", Keep: "Cancel", Back: "/certificates", Risky: true}, "paas certs dns remove"), nil
}

func removeDNSAccount(ctx context.Context, v *web.Visit) (string, error) {
	return "/certificates", v.API.RemoveDNSAccount(ctx)
}
