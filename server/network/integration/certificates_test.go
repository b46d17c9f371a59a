package integration

import (
	"crypto/tls"
	"encoding/json"
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// An uploaded certificate reaches the routers and survives a restart. Its key appears in no response, log or export.
func TestUploadedCertificates(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		certificate, keyPEM := servertest.SelfSigned(t, "*.xn--bcher-kva.example.com")
		secret := strings.Split(keyPEM, "\n")[1]
		wild := api.AddDomain{Host: "*.Bücher.example.com."}
		if _, err := h.Client.AddDomain(t.Context(), "blog", wild); err == nil ||
			!strings.Contains(err.Error(), "requires an uploaded certificate") {
			t.Errorf("a wildcard without a certificate: %v", err)
		}
		added, err := h.Client.AddCertificate(t.Context(), api.AddCertificate{Key: cluster.Redacted(keyPEM),
			Certificate: cluster.Redacted(certificate)})
		if err != nil {
			t.Fatal(err)
		}
		if d, err := h.Client.AddDomain(t.Context(), "blog", wild); err != nil ||
			d.Host != "*.xn--bcher-kva.example.com" || d.TLS != "uploaded" {
			t.Errorf("AddDomain = %+v, %v", d, err)
		}
		h.Restart()
		h.Await("a router is given it", func() bool {
			text, _, err := h.Session().LoadFile(t.Context(), "uploaded/"+string(added.ID))
			if err != nil {
				return false
			}
			_, err = tls.X509KeyPair(text, text)
			return err == nil
		})
		list, err := h.Client.Certificates(t.Context())
		if err != nil || len(list) != 1 || list[0].ID != added.ID {
			t.Errorf("Certificates = %v, %v", list, err)
		}
		var export strings.Builder
		if err := h.Client.Export(t.Context(), &export); err != nil || !strings.Contains(export.String(), string(added.ID)) {
			t.Errorf("export: %v", err)
		}
		shown, _ := json.Marshal([]any{list, added})
		for where, text := range map[string]string{"export": export.String(), "answers": string(shown), "log": h.Log.String()} {
			if strings.Contains(text, secret) {
				t.Errorf("the key is in the %s", where)
			}
		}
		if err := h.Client.RemoveDomain(t.Context(), "blog", "*.bücher.example.com"); err != nil {
			t.Error(err)
		}
		if err := h.Client.RemoveCertificate(t.Context(), added.ID); err != nil {
			t.Error(err)
		}
	})
}
