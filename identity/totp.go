package identity

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"net/url"
	"strings"
	"time"
)

const (
	// All authenticator apps support this period, six digits and SHA-1 (RFC 6238). The weaknesses of SHA-1 do not
	// affect its use in an HMAC.
	codePeriod = 30 * time.Second
	codeDigits = 6
	// codeKeyBytes is the length that RFC 4226 recommends for SHA-1.
	codeKeyBytes = 20

	// A recovery code has 80 random bits, so a plain SHA-256 hash of it cannot be brute-forced.
	recoveryCodes, recoveryBytes = 10, 10
)

// TOTPKey is the TOTP secret from which an authenticator app generates codes.
type TOTPKey []byte

// NewTOTPKey returns a random key.
func NewTOTPKey() TOTPKey {
	key := make(TOTPKey, codeKeyBytes)
	_, _ = rand.Read(key) // never fails: crypto/rand aborts the process instead
	return key
}

// Text returns the key in base32, for manual entry into an authenticator app.
func (k TOTPKey) Text() string { return encodeBase32(k) }

func encodeBase32(raw []byte) string {
	return base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(raw)
}

// URL returns the otpauth URL for a QR code. Authenticator apps list the key under issuer and name.
func (k TOTPKey) URL(issuer, name string) string {
	u := url.URL{Scheme: "otpauth", Host: "totp", Path: "/" + issuer + ":" + name}
	// Some apps do not decode + in a query.
	u.RawQuery = strings.ReplaceAll(url.Values{"secret": {k.Text()}, "issuer": {issuer}}.Encode(), "+", "%20")
	return u.String()
}

// Step returns the period in which code is valid, or 0 if it is not valid at the given time. The previous and the next
// period are also accepted, to allow for clock skew.
func (k TOTPKey) Step(code string, at time.Time) int64 {
	now, found := at.Unix()/int64(codePeriod/time.Second), int64(0)
	for step := now - 1; step <= now+1; step++ {
		if subtle.ConstantTimeCompare([]byte(k.Code(step)), []byte(code)) == 1 {
			found = step
		}
	}
	return found
}

// Code returns the code for a period. A period's number is the Unix time divided by 30 seconds.
func (k TOTPKey) Code(step int64) string {
	mac := hmac.New(sha1.New, k)
	_ = binary.Write(mac, binary.BigEndian, step) // writing to a hash never fails
	sum := mac.Sum(nil)
	number := binary.BigEndian.Uint32(sum[sum[len(sum)-1]&15:]) & 0x7fffffff
	return fmt.Sprintf("%0*d", codeDigits, number%1_000_000)
}

// NewRecoveryCodes returns random recovery codes to show to the user once, and their hashes to store.
func NewRecoveryCodes() (codes []string, hashes [][]byte) {
	for range recoveryCodes {
		raw := make([]byte, recoveryBytes)
		_, _ = rand.Read(raw) // never fails
		text := strings.ToLower(encodeBase32(raw))
		code := text[:4] + "-" + text[4:8] + "-" + text[8:12] + "-" + text[12:]
		codes, hashes = append(codes, code), append(hashes, HashRecoveryCode(code))
	}
	return codes, hashes
}

// HashRecoveryCode returns the stored form of a recovery code. It ignores case, spaces and dashes.
func HashRecoveryCode(code string) []byte {
	sum := sha256.Sum256([]byte(PlainCode(code)))
	return sum[:]
}

// PlainCode returns a code in lower case, without spaces and dashes.
func PlainCode(code string) string {
	return strings.ToLower(strings.NewReplacer(" ", "", "-", "", "\t", "").Replace(code))
}
