package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func certsVerb() *verb {
	return &verb{name: "certs", group: groupOperate, summary: "certificates that you bring yourself",
		examples: []string{"paas certs", "paas certs add cert.pem key.pem"},
		verbs: []*verb{
			{name: "list", aliases: []string{"ls"}, summary: "list uploaded certificates, and when they expire", needs: needsServer, examples: []string{"paas certs list"}, run: listCerts},
			{name: "add", summary: "serve a certificate for the hosts that it covers", args: "CERT [KEY [CHAIN]]", takes: arity{min: 1, max: 3}, needs: needsServer, run: addCert,
				about:    "PEM files: the certificate, its key and its chain, in any order; one file may hold them all. It takes the\nplace of an older one for the same names, and of public ones (ACME) for all hosts that it covers.",
				examples: []string{"paas certs add fullchain.pem key.pem", "paas certs add cert.pem key.pem chain.pem"}},
			{name: "remove", aliases: []string{"rm"}, summary: "serve a certificate no more", args: "ID", takes: one, needs: needsServer, run: removeCert,
				examples: []string{"paas certs remove 0123456789ab"}},
			dnsAccountVerb(),
		}}
}

func listCerts(ctx context.Context, in *invocation) error {
	list, err := in.client.Certificates(ctx)
	if err != nil {
		return err
	}
	return in.print(list, func(o *display.Output) {
		if len(list) == 0 {
			o.Notef("No certificates were uploaded.\n")
			o.Next("paas certs add cert.pem key.pem")
			return
		}
		var rows [][]string
		for _, c := range list {
			rows = append(rows, []string{string(c.ID), coveredNames(c), c.Issuer, c.NotAfter.Local().Format(time.DateOnly)})
		}
		o.Table([]string{"ID", "HOSTS", "ISSUER", "EXPIRES"}, rows)
		for _, c := range list {
			if f := judgeCertificate(uploadedFacts(c), time.Now()); f.State != "ok" && !c.Ordered {
				o.Warnf("certificate %s expires at %s: upload the next one: paas certs add cert.pem key.pem", c.ID, c.NotAfter.Local().Format(time.DateTime))
			}
		}
	})
}

func coveredNames(c cluster.Certificate) string {
	var names []string
	for _, n := range c.Names {
		names = append(names, string(n))
	}
	return strings.Join(names, " ")
}

// uploadedFacts is an uploaded certificate for doctor's judge.
func uploadedFacts(c cluster.Certificate) certFacts {
	return certFacts{Of: coveredNames(c), NotBefore: c.NotBefore, NotAfter: c.NotAfter, Do: renewsUploaded}
}

func addCert(ctx context.Context, in *invocation) error {
	var body api.AddCertificate
	for i, into := range []*cluster.Redacted{&body.Certificate, &body.Key, &body.Chain} {
		if in.arg(i) == "" {
			continue
		}
		text, err := readCertificateFile(in.arg(i))
		if err != nil {
			return err
		}
		*into = cluster.Redacted(decodeText(text))
	}
	c, err := in.client.AddCertificate(ctx, body)
	if err != nil {
		return err
	}
	others, _ := in.client.Certificates(ctx) // only for a remark: it was added
	return in.print(c, func(o *display.Output) {
		o.Done("certificate %s is served for %s until %s", c.ID, coveredNames(c.Certificate), c.NotAfter.Local().Format(time.DateOnly))
		if c.Alone {
			o.Warnf("no intermediate certificate came with it: some clients will not trust it. Add its chain: paas certs add cert.pem key.pem chain.pem")
		}
		for _, old := range others {
			if hosts := ownBeside(old, c.Certificate); hosts != "" {
				o.Notef("  %s  keeps certificate %s until %s; to serve the new one there, too: paas certs remove %s\n", hosts, old.ID, old.NotAfter.Local().Format(time.DateOnly), old.ID)
			}
		}
	})
}

// ownBeside names the hosts that a wildcard of the added certificate covers and that the old
// one is served for, since it has exactly their names; "" if there are none.
func ownBeside(old, added cluster.Certificate) string {
	var hosts []string
	for _, h := range old.Names {
		if _, parent, _ := strings.Cut(string(h), "."); !slices.Contains(added.Names, h) && slices.Contains(added.Names, cluster.Hostname("*."+parent)) {
			hosts = append(hosts, string(h))
		}
	}
	return strings.Join(hosts, " ")
}

func removeCert(ctx context.Context, in *invocation) error {
	id := cluster.CertificateID(in.arg(0))
	if err := in.client.RemoveCertificate(ctx, id); err != nil {
		return err
	}
	return in.print(struct {
		ID cluster.CertificateID `json:"id"`
	}{id}, func(o *display.Output) { o.Done("certificate %s is served no more", id) })
}
