package certs

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/caddyserver/certmagic"
	"github.com/mholt/acmez/v3/acme"

	"paas/cluster"
	"paas/internal/issuance"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
	"paas/router/statedir"
)

const letsEncrypt = "https://acme-v02.api.letsencrypt.org/directory"

// threeRouters are the orders of three routers on one replicated storage. Every name
// resolves, and none can be reached, which leaves the decision to the limits.
func threeRouters(t *testing.T) []*orders {
	t.Helper()
	s := certstest.NewStore(t)
	var out []*orders
	for _, node := range []cluster.NodeID{"n1", "n2", "n3"} {
		out = append(out, &orders{storage: newTestStorage(t, s, node), authority: issuance.Authority(letsEncrypt),
			limits: issuance.LimitsOf(letsEncrypt),
			asker:  issuance.Prober{Cluster: "0123456789abcdef", Lookup: certstest.LookupLoopback, Dial: certstest.DialRefused}})
	}
	return out
}

// TestThreeRoutersKeepTheLimitOfFailures: the DNS record is right, and validations fail
// for a day, behind a firewall say. No hour has more failures than the authority allows.
func TestThreeRoutersKeepTheLimitOfFailures(t *testing.T) {
	routers := threeRouters(t)
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var failed []time.Time
		end := time.Now().Add(24 * time.Hour)
		try := func(o *orders) error {
			if err := o.readyUnlocked(t.Context(), "shop.example.com"); err != nil {
				return err
			}
			if err := o.storage.Lock(t.Context(), "issue_cert_shop.example.com"); err != nil { // as certmagic does
				return err
			}
			defer func() { _ = o.storage.Unlock(t.Context(), "issue_cert_shop.example.com") }()
			order, err := o.begin(t.Context(), "shop.example.com")
			if err != nil {
				return err
			}
			mu.Lock()
			failed = append(failed, time.Now())
			mu.Unlock()
			time.Sleep(3 * time.Second) // a validation
			return o.end(t.Context(), order, acme.Problem{Type: acme.ProblemTypeConnection, Detail: "timeout",
				Resource: acme.Authorization{}}, time.Time{})
		}
		var wg sync.WaitGroup
		for _, o := range routers {
			wg.Go(func() {
				for retry := (retry{kind: kindACME}); time.Now().Before(end); {
					wait, _ := retry.next(try(o))
					time.Sleep(wait)
				}
			})
		}
		wg.Wait()
		for i := range failed {
			if i >= 5 && failed[i].Sub(failed[i-5]) < time.Hour {
				t.Fatalf("6 failures within %v", failed[i].Sub(failed[i-5]))
			}
		}
		if len(failed) < 20 {
			t.Errorf("%d tries in a day: it would take long after the firewall is opened", len(failed))
		}
	})
}

// TestThreeRoutersKeepTheWeeklyLimit: 60 apps come at once. The authority signs 50 new
// names of a domain immediately, and 3 more within 12 hours.
func TestThreeRoutersKeepTheWeeklyLimit(t *testing.T) {
	routers := threeRouters(t)
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		issued := map[string]time.Time{}
		for len(issued) < 60 && time.Since(begin) < 2*24*time.Hour {
			for i := range 60 {
				host := fmt.Sprintf("app-%d.apps.example.com", i)
				o := routers[i%3]
				if !issued[host].IsZero() {
					continue
				}
				order, err := o.begin(t.Context(), host)
				var wait *waitError
				if errors.As(err, &wait) && strings.Contains(wait.why, "50 new certificates for example.com per 7 days") {
					continue
				}
				if err != nil {
					t.Fatalf("%s: %v", host, err)
				}
				issued[host] = time.Now()
				if err := o.end(t.Context(), order, nil, time.Time{}); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(12 * time.Hour)
		}
		firstDay := 0
		for _, at := range issued {
			if at.Sub(begin) < 24*time.Hour {
				firstDay++
			}
		}
		if firstDay != 53 || len(issued) != 60 {
			t.Errorf("%d names on the first day, %d in all; want 53 and 60", firstDay, len(issued))
		}
	})
}

// TestNamesThatResolveElsewhereAreNotOrdered: nothing is counted either, so that the first
// order goes out as soon as the record is right.
func TestNamesThatResolveElsewhereAreNotOrdered(t *testing.T) {
	o := threeRouters(t)[0]
	o.asker.Lookup = func(context.Context, string) ([]netip.Addr, error) {
		return nil, &net.DNSError{Err: "no such host", IsNotFound: true}
	}
	_, err := o.begin(t.Context(), "shop.example.com")
	var wait *waitError
	if !errors.As(err, &wait) || !strings.Contains(wait.why, "does not resolve yet") || time.Until(wait.until) > recheckInterval {
		t.Errorf("begin = %v", err)
	}
	o.asker.Lookup = certstest.LookupLoopback
	if _, err := o.begin(t.Context(), "shop.example.com"); err != nil {
		t.Errorf("with a record: %v", err)
	}
}

// TestKeysAreThoseOfTheLibrary: servers find certificates that certmagic stored.
func TestKeysAreThoseOfTheLibrary(t *testing.T) {
	for _, directory := range []string{letsEncrypt, "https://127.0.0.1:14000/dir", "https://acme.zerossl.com/v2/DV90",
		"https://ca.example.com"} {
		cache := certmagic.NewCache(certmagic.CacheOptions{GetConfigForCert: func(certmagic.Certificate) (*certmagic.Config, error) { return nil, certstest.ErrDown }})
		t.Cleanup(cache.Stop)
		cfg := certmagic.New(cache, certmagic.Config{Storage: newLocalStorage(statedir.New(t.TempDir()), discardLog)})
		issuer := certmagic.NewACMEIssuer(cfg, certmagic.ACMEIssuer{CA: directory})
		want := certmagic.StorageKeys.SiteCert(issuer.IssuerKey(), "shop.example.com")
		if got := issuance.CertificateKey(issuance.Authority(directory), "shop.example.com"); got != want {
			t.Errorf("%s: %s, want %s", directory, got, want)
		}
	}
}

// refusing is an ACME server that takes no orders for an hour.
func refusing(t *testing.T) ACMEConfig {
	t.Helper()
	var s *httptest.Server
	s = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Replay-Nonce", "nonce")
		w.Header().Set("Content-Type", "application/json")
		switch r.URL.Path {
		case "/dir":
			_ = json.NewEncoder(w).Encode(map[string]string{"newNonce": s.URL + "/nonce", "newAccount": s.URL + "/account",
				"newOrder": s.URL + "/order"})
		case "/account":
			w.Header().Set("Location", s.URL+"/account/1")
			w.WriteHeader(http.StatusCreated)
			_, _ = w.Write([]byte(`{"status":"valid"}`))
		case "/order":
			w.Header().Set("Retry-After", "3600")
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusTooManyRequests)
			_, _ = w.Write([]byte(`{"type":"urn:ietf:params:acme:error:rateLimited","detail":"too many certificates already issued"}`))
		}
	}))
	t.Cleanup(s.Close)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	return ACMEConfig{Directory: s.URL + "/dir", Email: "ops@example.com", CA: string(ca), Cluster: "0123456789abcdef"}
}

// The CA is contacted once, and its Retry-After applies to the other hosts and routers.
func TestRetryAfterHoldsForTheWholeDomain(t *testing.T) {
	s := certstest.NewStore(t)
	c := refusing(t)
	m, serve := startManager(t, s, c)
	serve("shop.example.com")
	var d issuance.DomainOrders
	await.True(t, "the refusal to be kept", func() bool {
		b, _, err := s.LoadFile(t.Context(), issuance.DomainKey(issuance.Authority(c.Directory), "example.com"))
		return err == nil && json.Unmarshal(b, &d) == nil && !d.Until.IsZero()
	})
	if wait := time.Until(d.Until); wait < 55*time.Minute || wait > time.Hour {
		t.Errorf("the next order waits %v, want an hour", wait)
	}
	issuer := m.signers.Load().issuer
	var wait *waitError
	if _, err := issuer.orders.ready(t.Context(), "blog.example.com"); !errors.As(err, &wait) || time.Until(wait.until) < 55*time.Minute {
		t.Errorf("another host of the domain: %v", err)
	}
	await.True(t, "a certificate of the edge CA", func() bool { return m.find("shop.example.com", kindEdge) != nil })
}

func TestRetriesWaitForServersAndCAs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		orders := retry{kind: kindACME}
		in := func(d time.Duration) error {
			return fmt.Errorf("order: %w", &waitError{time.Now().Add(d), "the CA said no", false})
		}
		var waits []time.Duration
		for _, d := range []time.Duration{-time.Hour, 2 * time.Minute, 24 * time.Hour} {
			wait, _ := orders.next(in(d))
			waits = append(waits, wait.Round(time.Second))
		}
		if want := []time.Duration{time.Second, 2 * time.Minute, maxWait}; !slices.Equal(waits, want) {
			t.Errorf("waits %v, want %v", waits, want)
		}
		for _, r := range []retry{{kind: kindEdge}, {kind: kindACME}} {
			for range 100 {
				if wait, _ := r.next(errStorage); wait > 15*time.Second {
					t.Errorf("waits %v for a server", wait)
				}
			}
			if first, _ := (&retry{}).next(errStorage); first != 200*time.Millisecond {
				t.Errorf("first pause %v", first)
			}
		}
	})
}
