package idtoken

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"

	"paas/cluster"
	"paas/server/auth/signin"
	"paas/server/control/outgoing"
)

const (
	// keysMaxAge limits how long a key is accepted after its issuer has withdrawn it.
	keysMaxAge = 10 * time.Minute
	// refetchInterval limits the requests to an issuer, because anyone can send a token with an unknown key.
	refetchInterval = 10 * time.Second
)

// Verifier fetches and caches the public keys of issuers. It is safe for concurrent use.
type Verifier struct {
	client func(issuer) (*http.Client, error)

	mu   sync.Mutex
	sets map[issuer]*keySet // guarded by mu
}

// issuer is the cache key. Rules that trust different CAs or addresses must not share keys.
type issuer struct {
	url, ca string
	inside  bool
}

type keySet struct {
	usedAt time.Time // guarded by Verifier.mu

	mu                 sync.Mutex // guards the rest, and is held during a fetch so that callers share its result
	keys               []jose.JSONWebKey
	fetchedAt, triedAt time.Time
	err                error // of the last try
}

// NewVerifier returns a Verifier that connects only to addresses that the guard for a rule's Inside allows.
func NewVerifier(guard func(inside bool) outgoing.Guard) *Verifier {
	return &Verifier{sets: map[issuer]*keySet{},
		client: func(i issuer) (*http.Client, error) { return signin.NewHTTPClient(i.ca, guard(i.inside)) }}
}

// CheckIssuer returns a KindInvalid error unless r's issuer publishes a key.
func (v *Verifier) CheckIssuer(ctx context.Context, r *cluster.CIRule) error {
	if _, err := v.fetch(ctx, issuer{r.Issuer, r.CA, r.Inside}); err != nil {
		return cluster.Invalid("issuer", "cannot get the keys of issuer %s", r.Issuer).Because("%s", explain(err)).
			WithFix("see the issuer URL of each CI system", "paas help token allow")
	}
	return nil
}

// Verify checks that t is signed by r's issuer. It returns KindUnavailable if the issuer's keys cannot be fetched.
func (v *Verifier) Verify(ctx context.Context, r *cluster.CIRule, t *Token) error {
	from := issuer{r.Issuer, r.CA, r.Inside}
	set := v.keySetOf(from)
	set.mu.Lock()
	defer set.mu.Unlock()
	if set.verifies(t) {
		return nil
	}
	if time.Since(set.triedAt) >= refetchInterval {
		keys, err := v.fetch(context.WithoutCancel(ctx), from) // other callers share the result
		set.triedAt, set.err = time.Now(), err
		if err == nil {
			set.keys, set.fetchedAt = keys, set.triedAt
		}
		if set.verifies(t) {
			return nil
		}
	}
	if set.err != nil {
		return cluster.Errorf(cluster.KindUnavailable, "issuer", "cannot get the keys of issuer %s", r.Issuer).
			Because("%s", explain(set.err)).WithHint("check that the servers can reach it, then try again")
	}
	return Rejected("its signature matches no key of %s", r.Issuer)
}

// keySetOf returns an issuer's cache entry, and drops the entries that have become useless.
func (v *Verifier) keySetOf(from issuer) *keySet {
	v.mu.Lock()
	defer v.mu.Unlock()
	maps.DeleteFunc(v.sets, func(_ issuer, s *keySet) bool { return time.Since(s.usedAt) > keysMaxAge })
	if v.sets[from] == nil {
		v.sets[from] = &keySet{}
	}
	v.sets[from].usedAt = time.Now()
	return v.sets[from]
}

func (s *keySet) verifies(t *Token) bool {
	id := t.signed.Signatures[0].Header.KeyID
	return time.Since(s.fetchedAt) < keysMaxAge && slices.ContainsFunc(s.keys, func(key jose.JSONWebKey) bool {
		if id != "" && id != key.KeyID {
			return false
		}
		_, err := t.signed.Verify(key)
		return err == nil
	})
}

// fetch returns the signing keys that an issuer's discovery document points to.
func (v *Verifier) fetch(ctx context.Context, from issuer) (keys []jose.JSONWebKey, err error) {
	client, err := v.client(from)
	if err != nil {
		return nil, err
	}
	var discovery struct {
		Issuer  string `json:"issuer"`
		KeysURL string `json:"jwks_uri"`
	}
	if err := getJSON(ctx, client, strings.TrimSuffix(from.url, "/")+"/.well-known/openid-configuration", &discovery); err != nil {
		return nil, err
	}
	if discovery.Issuer != from.url {
		return nil, fmt.Errorf("its discovery document names the issuer %q", discovery.Issuer)
	}
	var published struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := getJSON(ctx, client, discovery.KeysURL, &published); err != nil {
		return nil, err
	}
	for _, raw := range published.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(raw) == nil && key.IsPublic() && key.Use != "enc" { // RFC 7517, 5: skip unknown keys
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return nil, errors.New("it publishes no public signing key")
	}
	return keys, nil
}

func getJSON(ctx context.Context, client *http.Client, address string, into any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s returned status %d", req.URL.Path, resp.StatusCode)
	}
	if json.NewDecoder(resp.Body).Decode(into) != nil {
		return fmt.Errorf("%s did not return the expected JSON", req.URL.Path)
	}
	return nil
}

func explain(err error) string {
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = e.Err
	}
	return outgoing.Excerpt(outgoing.Explain(err).Error())
}
