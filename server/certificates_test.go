package server

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"math/big"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity/identitytest"
)

// An uploaded certificate reaches the routers and survives a restart. Its key appears in no response, log or export.
func TestUploadedCertificates(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		certificate, keyPEM := selfSigned(t, "*.xn--bcher-kva.example.com")
		secret := strings.Split(keyPEM, "\n")[1]
		wild := api.AddDomain{Host: "*.Bücher.example.com."}
		if _, err := h.client.AddDomain(t.Context(), "blog", wild); err == nil ||
			!strings.Contains(err.Error(), "requires an uploaded certificate") {
			t.Errorf("a wildcard without a certificate: %v", err)
		}
		added, err := h.client.AddCertificate(t.Context(), api.AddCertificate{Key: cluster.Redacted(keyPEM),
			Certificate: cluster.Redacted(certificate)})
		if err != nil {
			t.Fatal(err)
		}
		if d, err := h.client.AddDomain(t.Context(), "blog", wild); err != nil ||
			d.Host != "*.xn--bcher-kva.example.com" || d.TLS != "uploaded" {
			t.Errorf("AddDomain = %+v, %v", d, err)
		}
		h.restart()
		h.await("a router is given it", func() bool {
			text, _, err := h.session().LoadFile(t.Context(), "uploaded/"+string(added.ID))
			if err != nil {
				return false
			}
			_, err = tls.X509KeyPair(text, text)
			return err == nil
		})
		list, err := h.client.Certificates(t.Context())
		if err != nil || len(list) != 1 || list[0].ID != added.ID {
			t.Errorf("Certificates = %v, %v", list, err)
		}
		var export strings.Builder
		if err := h.client.Export(t.Context(), &export); err != nil || !strings.Contains(export.String(), string(added.ID)) {
			t.Errorf("export: %v", err)
		}
		shown, _ := json.Marshal([]any{list, added})
		for where, text := range map[string]string{"export": export.String(), "answers": string(shown), "log": h.log.String()} {
			if strings.Contains(text, secret) {
				t.Errorf("the key is in the %s", where)
			}
		}
		if err := h.client.RemoveDomain(t.Context(), "blog", "*.bücher.example.com"); err != nil {
			t.Error(err)
		}
		if err := h.client.RemoveCertificate(t.Context(), added.ID); err != nil {
			t.Error(err)
		}
	})
}

// selfSigned returns a certificate for a name and its key, in PEM.
func selfSigned(t *testing.T, name string) (certificate, key string) {
	template := &x509.Certificate{SerialNumber: big.NewInt(7), DNSNames: []string{name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	certPEM, keyPEM := identitytest.SelfSigned(t, template)
	return string(certPEM), string(keyPEM)
}
