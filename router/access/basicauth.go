package access

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"paas/cluster"
	"paas/identity"
)

const (
	// guessTime limits how long a request waits for its password to be checked.
	guessTime = 5 * time.Second
	// maxCredentials is the maximum length of an Authorization header, in bytes.
	maxCredentials = 2000
)

// guessLimit limits the unverified passwords that one address may try. Each costs about 20 ms of CPU time.
var guessLimit = cluster.Rate{Requests: 10, Per: time.Minute}

// basicAuth admits requests with the right user name and password. Hashing is slow, so verified credentials are
// remembered as an HMAC with a key that only this process knows.
type basicAuth struct {
	user, hash string
	passwords  *identity.Passwords
	key        []byte
	verified   atomic.Pointer[[]byte] // digest of the verified credentials; nil until then
	attempts   *limiter
	wrong      wrongGuesses
	checks     singleflight.Group // merges the parallel requests of a page load
}

func newBasicAuth(user, hash string, p *identity.Passwords) *basicAuth {
	key := make([]byte, sha256.Size)
	_, _ = rand.Read(key) // never fails
	return &basicAuth{user: user, hash: hash, passwords: p, key: key, attempts: newLimiter(guessLimit)}
}

// admit checks the value of a request's Authorization header.
func (g *basicAuth) admit(authorization []byte, client netip.Addr, at time.Time) Verdict {
	given, ok := parseBasic(authorization)
	if !ok {
		return Verdict{Reason: WrongPassword}
	}
	mac := hmac.New(sha256.New, g.key)
	mac.Write([]byte(given))
	digest := mac.Sum(nil)
	if right := g.verified.Load(); right != nil && hmac.Equal(*right, digest) {
		return Verdict{}
	}
	guess := wrongGuess{client: clientKey(client), digest: [sha256.Size]byte(digest)}
	if g.wrong.has(guess) {
		return Verdict{Reason: WrongPassword}
	}
	result, _, _ := g.checks.Do(guess.key(), func() (any, error) { return g.check(given, digest, client, at), nil })
	v := result.(Verdict)
	if v.Reason == WrongPassword {
		g.wrong.add(guess)
	}
	return v
}

// check compares credentials with the hash.
func (g *basicAuth) check(given string, digest []byte, client netip.Addr, at time.Time) Verdict {
	if wait := g.attempts.take(client, at); wait > 0 {
		return Verdict{TooManyGuesses, wait}
	}
	user, password, _ := strings.Cut(given, ":")
	hash := g.hash
	if user != g.user {
		hash = "" // takes the same time as a real hash
	}
	ctx, cancel := context.WithTimeout(context.Background(), guessTime)
	defer cancel()
	right, err := g.passwords.Matches(ctx, hash, cluster.Redacted(password))
	switch {
	case err != nil:
		return Verdict{Reason: Overloaded}
	case !right:
		return Verdict{Reason: WrongPassword}
	}
	g.verified.Store(&digest)
	return Verdict{}
}

// wrongGuess identifies rejected credentials by their digest and the client that sent them.
type wrongGuess struct {
	client uint64
	digest [sha256.Size]byte
}

// key returns the singleflight key. It includes the client, because each client has its own rate limit.
func (g wrongGuess) key() string {
	return string(binary.LittleEndian.AppendUint64(g.digest[:], g.client))
}

// maxWrong bounds the number of remembered wrong guesses, to about 100 kB.
const maxWrong = 1000

// wrongGuesses holds credentials that are rejected without counting against the limit again, because an open tab keeps
// sending an old password. The zero value is empty.
type wrongGuesses struct {
	mu   sync.Mutex
	last map[wrongGuess]bool
}

func (w *wrongGuesses) has(g wrongGuess) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last[g]
}

func (w *wrongGuesses) add(g wrongGuess) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last == nil || len(w.last) >= maxWrong {
		w.last = map[wrongGuess]bool{}
	}
	w.last[g] = true
}

// parseBasic decodes "Basic" followed by NAME:PASSWORD in base64 (RFC 7617).
func parseBasic(v []byte) (string, bool) {
	if len(v) < 6 || len(v) > maxCredentials || !strings.EqualFold(string(v[:6]), "Basic ") {
		return "", false
	}
	given, err := base64.StdEncoding.DecodeString(strings.TrimSpace(string(v[6:])))
	return string(given), err == nil
}
