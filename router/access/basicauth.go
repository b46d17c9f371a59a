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
	// guessTime limits how long a request waits until its password is looked at.
	guessTime = 5 * time.Second
	// maxCredentials bounds what a client sends for a name and a password, in bytes.
	maxCredentials = 2000
)

// guessLimit limits the passwords that an address may try and that are not known to be right: each costs some 20 ms of a
// processor.
var guessLimit = cluster.Rate{Requests: 10, Per: time.Minute}

// basicAuth lets in requests that bring the right name and password. Their hash takes long to compute, so that the right ones are
// remembered as a digest with a key of this process.
type basicAuth struct {
	user, hash string
	passwords  *identity.Passwords
	key        []byte
	right      atomic.Pointer[[]byte] // digest of the right credentials, once they came
	tried      *limiter
	wrong      wrongGuesses
	checks     singleflight.Group // a browser asks for a whole page at once
}

func newBasicAuth(user, hash string, p *identity.Passwords) *basicAuth {
	key := make([]byte, sha256.Size)
	_, _ = rand.Read(key) // never fails
	return &basicAuth{user: user, hash: hash, passwords: p, key: key, tried: newLimiter(guessLimit)}
}

// admit judges the value of a request's field Authorization.
func (g *basicAuth) admit(authorization []byte, client netip.Addr, at time.Time) Verdict {
	given, ok := basicPair(authorization)
	if !ok {
		return Verdict{Reason: WrongPassword}
	}
	mac := hmac.New(sha256.New, g.key)
	mac.Write([]byte(given))
	digest := mac.Sum(nil)
	if right := g.right.Load(); right != nil && hmac.Equal(*right, digest) {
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
	if wait := g.tried.take(client, at); wait > 0 {
		return Verdict{TooManyGuesses, wait}
	}
	user, password, _ := strings.Cut(given, ":")
	hash := g.hash
	if user != g.user {
		hash = "" // takes as long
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
	g.right.Store(&digest)
	return Verdict{}
}

// wrongGuess is a password that was refused, as a digest of its gate, and the client that sent it.
type wrongGuess struct {
	client uint64
	digest [sha256.Size]byte
}

// key tells guesses apart, also the same credentials of two clients: each has tries of its own.
func (g wrongGuess) key() string {
	return string(binary.LittleEndian.AppendUint64(g.digest[:], g.client))
}

// maxWrong bounds the wrong guesses that are remembered, in about 100 kB.
const maxWrong = 1000

// wrongGuesses are refused without being counted again: an open tab sends an old password for as long as it is open.
// The zero value has none.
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

// basicPair reads "Basic" and NAME:PASSWORD in base64 (RFC 7617).
func basicPair(v []byte) (string, bool) {
	if len(v) < 6 || len(v) > maxCredentials || !strings.EqualFold(string(v[:6]), "Basic ") {
		return "", false
	}
	given, err := base64.StdEncoding.DecodeString(strings.TrimSpace(string(v[6:])))
	return string(given), err == nil
}
