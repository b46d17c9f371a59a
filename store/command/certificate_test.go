package command

import (
	"slices"
	"testing"
	"time"

	"paas/cluster"
)

// uploaded is a certificate as servers propose it.
func uploaded(id cluster.CertificateID, names ...cluster.Hostname) cluster.Certificate {
	return cluster.Certificate{ID: id, Names: names, Issuer: "ours", NotAfter: epoch.Add(90 * 24 * time.Hour),
		Chain: "PEM", Key: sealed("key")}
}

func TestUploadedCertificatesAndWildcards(t *testing.T) {
	r := newReplica(t)
	r.must(bootstrapCommand(), CreateApp{By: by(1), Name: "blog"}, CreateApp{By: by(1), Name: "shop"})
	wild := AddDomain{By: by(2), App: "blog", Host: "*.example.org"}
	r.refuse(wild, cluster.KindConflict, "domain_uncovered")
	r.must(PutCertificate{By: by(3), Certificate: uploaded("00000000000a", "*.example.org")})
	r.same(PutCertificate{By: by(4), Certificate: uploaded("00000000000a", "*.example.org")})
	r.must(wild, AddDomain{By: by(4), App: "shop", Host: "eu.example.org"})
	r.refuse(AddDomain{By: by(4), App: "shop", Host: "*.example.org"}, cluster.KindConflict, "domain_taken")
	r.refuse(AddDomain{By: by(4), App: "shop", Host: "*.apps.example.com"}, cluster.KindConflict, "domain_taken")
	r.refuse(RemoveCertificate{By: by(5), ID: "00000000000a"}, cluster.KindConflict, "certificate_needed")
	r.refuse(RemoveCertificate{By: by(5), ID: "00000000000f"}, cluster.KindNotFound, "certificate")
	r.refuse(PutCertificate{By: by(5), Certificate: uploaded("00000000000b")}, cluster.KindInvalid, "certificate")

	r.must(PutCertificate{By: by(6), Certificate: uploaded("00000000000b", "*.example.org")}) // the next year's
	if all := slices.Collect(r.state.Certificates()); len(all) != 1 || all[0].ID != "00000000000b" || !all[0].CreatedAt.Equal(by(6).At) {
		t.Errorf("certificates: %v", all)
	}
	for _, rt := range r.state.Snapshot().State().Routes().Routes {
		want := cluster.CertificateID("")
		if rt.Host == "*.example.org" || rt.Host == "eu.example.org" {
			want = "00000000000b"
		}
		if rt.Certificate != want {
			t.Errorf("%s is served with %q, want %q", rt.Host, rt.Certificate, want)
		}
	}
	r.must(PutCertificate{By: by(6), Certificate: uploaded("00000000000c", "a.example.org", "b.example.org")},
		PutCertificate{By: by(6), Certificate: uploaded("00000000000d", "a.example.org", "b.example.org", "c.example.org")}) // a name more
	if _, err := r.state.Certificate("00000000000c"); cluster.KindOf(err) != cluster.KindNotFound {
		t.Errorf("a certificate that is served for no host stayed: %v", err)
	}
	r.must(PutCertificate{By: by(6), Certificate: uploaded("00000000000e", "a.example.org")},
		RemoveCertificate{By: by(6), ID: "00000000000d"},
		RemoveCertificate{By: by(6), ID: "00000000000e"}) // one for a part of the names replaces nothing
	r.must(RemoveDomain{By: by(7), App: "blog", Host: "*.example.org"}, RemoveCertificate{By: by(7), ID: "00000000000b"})
}
