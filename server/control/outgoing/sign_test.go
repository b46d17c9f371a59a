package outgoing

import (
	"net/http"
	"testing"
	"time"
)

func TestSignature(t *testing.T) {
	sign := func(key, body string, at int64) string {
		h := http.Header{}
		Sign(h, key, time.Unix(at, 0), []byte(body))
		return h.Get("Paas-Signature")
	}
	got := sign("key", "body", 1767323045)
	if want := "t=1767323045,v1=52056899a32399de8416c94be7e2d9bae9852c96b39f23b97a3dc0c100451fd6"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got == sign("other", "body", 1767323045) || got == sign("key", "x", 1767323045) || got[13:] == sign("key", "body", 1767323046)[13:] {
		t.Error("the signature does not depend on key, body and time")
	}
	if got := sign("", "body", 1); got != "" {
		t.Errorf("without a key: %s", got)
	}
}
