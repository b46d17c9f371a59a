package routing

import (
	"context"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// CertsVerb returns the command "paas certs".
func CertsVerb() *command.Verb {
	return &command.Verb{Name: "certs", Group: command.GroupOperate, Summary: "manage custom and wildcard TLS certificates",
		Examples: []string{"paas certs", "paas certs add cert.pem key.pem"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list uploaded certificates and their expiry dates",
				Needs: command.NeedsServer, Examples: []string{"paas certs list"}, Run: listCerts},
			{Name: "add", Summary: "upload a custom certificate", Args: "CERT [KEY [CHAIN]]",
				Takes: command.Arity{Min: 1, Max: 3}, Needs: command.NeedsServer, Run: addCert,
				About: "Pass the certificate, key and chain as PEM files in any order, or as one combined file. The\n" +
					"certificate replaces an older upload for the same domains, and overrides ACME certificates for all\n" +
					"domains that it covers.",
				Examples: []string{"paas certs add fullchain.pem key.pem", "paas certs add cert.pem key.pem chain.pem"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "remove an uploaded certificate", Args: "ID",
				Takes: command.One, Needs: command.NeedsServer, Run: removeCert,
				Examples: []string{"paas certs remove 0123456789ab"}},
			dnsAccountVerb(),
		}}
}

func listCerts(ctx context.Context, in *command.Invocation) error {
	list, err := in.Client.Certificates(ctx)
	if err != nil {
		return err
	}
	return in.Print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No uploaded certificates.\n")
			o.Next("paas certs add cert.pem key.pem")
			return
		}
		var rows [][]string
		for _, c := range list {
			rows = append(rows, []string{string(c.ID), coveredNames(c), c.Issuer, format.LocalDate(c.NotAfter)})
		}
		o.Table([]string{"ID", "DOMAINS", "ISSUER", "EXPIRES"}, rows)
		for _, c := range list {
			if f := CheckCertificate(UploadedFacts(c), time.Now()); f.State != "ok" && !c.Ordered {
				o.Warnf("certificate %s expires at %s; upload a replacement: paas certs add cert.pem key.pem", c.ID,
					format.LocalTime(c.NotAfter))
			}
		}
	})
}

func coveredNames(c cluster.Certificate) string {
	return strings.Join(format.Strings(c.Names), " ")
}

// UploadedFacts converts an uploaded certificate for CheckCertificate.
func UploadedFacts(c cluster.Certificate) CertFacts {
	return CertFacts{Of: coveredNames(c), NotBefore: c.NotBefore, NotAfter: c.NotAfter, Do: RenewsUploaded}
}

func addCert(ctx context.Context, in *command.Invocation) error {
	var body api.AddCertificate
	for i, into := range []*cluster.Redacted{&body.Certificate, &body.Key, &body.Chain} {
		if in.Arg(i) == "" {
			continue
		}
		text, err := command.ReadCertificateFile(in.Arg(i))
		if err != nil {
			return err
		}
		*into = cluster.Redacted(command.DecodeText(text))
	}
	c, err := in.Client.AddCertificate(ctx, body)
	if err != nil {
		return err
	}
	others, _ := in.Client.Certificates(ctx) // only for a hint; the certificate has been added
	return in.Print(c, func(o *display.Output) {
		o.Done("certificate %s added for %s, valid until %s", c.ID, coveredNames(c.Certificate),
			format.LocalDate(c.NotAfter))
		if c.Alone {
			o.Warnf("the upload has no intermediate certificate, so some clients will not trust it. Add the chain: " +
				"paas certs add cert.pem key.pem chain.pem")
		}
		for _, old := range others {
			if hosts := hostsKeepingCertificate(old, c.Certificate); hosts != "" {
				o.Notef("  %s  keeps certificate %s until %s; to use the new one instead: paas certs remove %s\n",
					hosts, old.ID, format.LocalDate(old.NotAfter), old.ID)
			}
		}
	})
}

// hostsKeepingCertificate returns the hosts that a wildcard of added covers but that keep old, because an exact name
// takes precedence. It returns "" if there are none.
func hostsKeepingCertificate(old, added cluster.Certificate) string {
	var hosts []string
	for _, h := range old.Names {
		if _, parent, _ := strings.Cut(string(h), "."); !slices.Contains(added.Names, h) &&
			slices.Contains(added.Names, cluster.Hostname("*."+parent)) {
			hosts = append(hosts, string(h))
		}
	}
	return strings.Join(hosts, " ")
}

func removeCert(ctx context.Context, in *command.Invocation) error {
	id := cluster.CertificateID(in.Arg(0))
	if err := in.Client.RemoveCertificate(ctx, id); err != nil {
		return err
	}
	return in.Print(struct {
		ID cluster.CertificateID `json:"id"`
	}{id}, func(o *display.Output) { o.Done("certificate %s removed", id) })
}

// CertFacts describes a certificate on disk or in a TLS handshake.
type CertFacts struct {
	Of                  string // "the API at 127.0.0.1:7443", "shop.example.com"
	NotBefore, NotAfter time.Time
	Err                 error  // why there is none
	Do                  string // the command that renews it, or that shows why renewal fails
}

// RenewsUploaded is the advice for an uploaded certificate that expires.
const RenewsUploaded = "upload a replacement: paas certs add cert.pem key.pem"

// CheckCertificate warns when half of the renewal window has passed. Certificates are renewed after 2/3 of their
// lifetime.
func CheckCertificate(c CertFacts, now time.Time) display.Finding {
	bad := func(why, do string, args ...any) display.Finding {
		return display.Broken("certificates",
			cluster.Errorf(cluster.KindUnavailable, "certificate", "the certificate of %s is not valid", c.Of).
				Because(why, args...).WithHint(do))
	}
	left, life := c.NotAfter.Sub(now), c.NotAfter.Sub(c.NotBefore)
	switch {
	case c.Err != nil:
		return bad("%v", c.Do, rest.RootCause(c.Err))
	case now.Before(c.NotBefore):
		return bad("it is valid from %s, but the local time is %s", "set the clock: sudo timedatectl set-ntp true",
			format.Minute(c.NotBefore), format.Minute(now))
	case left <= 0:
		return bad("it expired at %s", "check that the clock is correct: date -u\n"+c.Do, format.Minute(c.NotAfter))
	case left < min(life/6, 30*24*time.Hour):
		return display.Warning("certificates", c.Do,
			"the certificate of %s expires at %s and should have been renewed by now", c.Of, format.Minute(c.NotAfter))
	}
	return display.Fine("certificates", "the certificate of %s is valid until %s", c.Of, format.Minute(c.NotAfter))
}
