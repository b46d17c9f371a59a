package identity

import (
	"bytes"
	"net/url"
	"strings"
	"testing"
	"time"
)

// The test vectors are from RFC 6238, appendix B. Authenticator apps show their last six digits.
func TestCodesMatchRFC6238(t *testing.T) {
	key := TOTPKey("12345678901234567890")
	for at, code := range map[int64]string{59: "287082", 1111111109: "081804", 1111111111: "050471", 1234567890: "005924",
		2000000000: "279037", 20000000000: "353130"} {
		for off, good := range map[time.Duration]bool{0: true, -codePeriod: true, codePeriod: true, -2 * codePeriod: false,
			2 * codePeriod: false} {
			if at+int64(off/time.Second) < 0 {
				continue
			}
			step := key.Step(code, time.Unix(at, 0).Add(off))
			if good && step != at/30 || !good && step != 0 {
				t.Errorf("code %s of %d, seen %v later: period %d", code, at, off, step)
			}
		}
	}
	for _, none := range []string{"", "28708", "2870822", "287083", "28708a"} {
		if step := key.Step(none, time.Unix(59, 0)); step != 0 {
			t.Errorf("%q is a code of period %d", none, step)
		}
	}
}

func TestCodeKeyFormats(t *testing.T) {
	key := NewTOTPKey()
	u, err := url.Parse(key.URL("paas apps.example.com", "maria+work@example.com"))
	if err != nil || u.Scheme != "otpauth" || u.Host != "totp" || u.Path != "/paas apps.example.com:maria+work@example.com" {
		t.Fatalf("%v %v", u, err)
	}
	if q := u.Query(); q.Get("secret") != key.Text() || q.Get("issuer") != "paas apps.example.com" || strings.Contains(u.RawQuery, "+") {
		t.Errorf("query is %s", u.RawQuery)
	}
	if len(key.Text()) != 32 || bytes.Equal(key, NewTOTPKey()) {
		t.Errorf("key is %s", key.Text())
	}
}

func TestRecoveryCodesAreNormalized(t *testing.T) {
	codes, hashes := NewRecoveryCodes()
	if len(codes) != 10 || len(hashes) != 10 || codes[0] == codes[1] {
		t.Fatalf("codes: %v", codes)
	}
	for i, code := range codes {
		for _, typed := range []string{code, strings.ToUpper(code), strings.ReplaceAll(code, "-", ""),
			" " + strings.ReplaceAll(code, "-", " ")} {
			if !bytes.Equal(HashRecoveryCode(typed), hashes[i]) {
				t.Errorf("%q is not %q", typed, code)
			}
		}
	}
}
