package visit

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"paas/cluster"
	"paas/identity"
)

const (
	// DashboardPath is the page that issues codes. Its parameters are app, url and browser.
	DashboardPath = "/visit"
	// CallbackPath is where routers receive the parameter code, below the path of the app's route.
	CallbackPath = "/.paas/sign-in"
	// MaxRequestBytes limits the path and query at DashboardPath, which must fit in a cookie during SSO.
	MaxRequestBytes = 2000
	// CodeLife is the time in which a code must be exchanged. It allows for clocks that differ.
	CodeLife = 2 * time.Minute
)

// Key returns the signing key of an app. It survives a rename, and a later app with the same name has another.
func Key(s *identity.Sealer, app *cluster.App) []byte {
	mac := s.NewMAC()
	fmt.Fprintf(mac, "visit\x00%s", app.Identity())
	return mac.Sum(nil)
}

// BrowserID returns the public name of the browser that has a random cookie.
func BrowserID(cookie string) string {
	sum := sha256.Sum256([]byte(cookie))
	return hex.EncodeToString(sum[:16])
}

// ValidBrowserID reports whether id has the form of a BrowserID.
func ValidBrowserID(id string) bool {
	b, err := hex.DecodeString(id)
	return err == nil && len(b) == 16
}

// Ticket states that a user has signed in.
type Ticket struct {
	User    string          `json:"user"`
	Session cluster.TokenID `json:"session"`
	// Index is that of a state in which the session had access.
	Index     uint64    `json:"index"`
	IssuedAt  time.Time `json:"issued"`
	ExpiresAt time.Time `json:"expires"`
	// Target is the path and query to return to. Only a code has it.
	Target string `json:"target,omitempty"`
}

// Fresh reports whether the ticket was issued less than CodeLife ago.
func (t *Ticket) Fresh(now time.Time) bool { return now.Sub(t.IssuedAt) < CodeLife }

// Purpose keeps codes and cookies apart.
type Purpose string

// The purposes of a ticket.
const (
	InURL    Purpose = "code"
	InCookie Purpose = "cookie"
)

// Signer signs and verifies the tickets of one browser at one address of an app.
type Signer struct {
	Key     []byte
	Address string // the host name and the path of the route
	Browser string // see BrowserID
}

// Sign returns t as text that needs no escaping in a URL or a cookie.
func (s Signer) Sign(p Purpose, t Ticket) string {
	b, _ := json.Marshal(t) // fails only after the year 9999
	payload := base64.RawURLEncoding.EncodeToString(b)
	return payload + "." + s.signature(p, payload)
}

// Verify returns the ticket that Sign has turned into text, or nil. It does not check the ticket's times.
func (s Signer) Verify(p Purpose, text string) *Ticket {
	payload, signature, _ := strings.Cut(text, ".")
	if len(s.Key) == 0 || !hmac.Equal([]byte(signature), []byte(s.signature(p, payload))) {
		return nil
	}
	var t Ticket
	if b, err := base64.RawURLEncoding.DecodeString(payload); err != nil || json.Unmarshal(b, &t) != nil {
		return nil
	}
	return &t
}

func (s Signer) signature(p Purpose, payload string) string {
	mac := hmac.New(sha256.New, s.Key)
	mac.Write([]byte(string(p) + "\x00" + s.Address + "\x00" + s.Browser + "\x00" + payload))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}
