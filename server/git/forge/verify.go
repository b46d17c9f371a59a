package forge

import (
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"strings"

	"paas/cluster"
)

// The errors of Verify.
var (
	ErrUnsigned  = errors.New("the delivery has no signature or token of GitHub, GitLab or Gitea")
	ErrSignature = errors.New("the delivery's signature does not match the webhook's secret")
)

// secretPrefix precedes the base64 key of a signing token, as in the Standard Webhooks specification.
const secretPrefix = "whsec_"

// NewSecret returns a random webhook secret. Its form also makes it a valid signing token of GitLab.
func NewSecret() cluster.Redacted {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return cluster.Redacted(secretPrefix + base64.StdEncoding.EncodeToString(key))
}

// Verify checks that a webhook delivery was sent with secret. It streams the body, and does not parse it. It accepts
// replays. Errors other than ErrUnsigned and ErrSignature come from body.
func Verify(header http.Header, body io.Reader, secret cluster.Redacted) error {
	hub := cmp.Or(strings.TrimPrefix(header.Get("X-Hub-Signature-256"), "sha256="), header.Get("X-Gitea-Signature"),
		header.Get("X-Forgejo-Signature"))
	token, standard := header.Get("X-Gitlab-Token"), header.Get("Webhook-Signature")
	if hub == "" && token == "" && standard == "" {
		return ErrUnsigned
	}
	key := []byte(secret.Reveal())
	standardKey, keyErr := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret.Reveal(), secretPrefix))
	hubMAC, standardMAC := hmac.New(sha256.New, key), hmac.New(sha256.New, standardKey)
	var to io.Writer = hubMAC
	if standard != "" {
		standardMAC.Write([]byte(header.Get("Webhook-Id") + "." + header.Get("Webhook-Timestamp") + "."))
		to = io.MultiWriter(hubMAC, standardMAC)
	}
	if _, err := io.Copy(to, body); err != nil {
		return err
	}
	sum, err := hex.DecodeString(hub)
	valid := err == nil && hmac.Equal(sum, hubMAC.Sum(nil)) || hmac.Equal([]byte(token), key)
	want := "v1," + base64.StdEncoding.EncodeToString(standardMAC.Sum(nil))
	for signature := range strings.FieldsSeq(standard) {
		valid = valid || keyErr == nil && len(standardKey) > 0 && hmac.Equal([]byte(signature), []byte(want))
	}
	if !valid || len(key) == 0 {
		return ErrSignature
	}
	return nil
}
