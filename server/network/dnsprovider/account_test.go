package dnsprovider

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
)

const name, value = "_acme-challenge.apps.example.com", "proof"

// fakeAPI is the HTTP API of a provider with one zone and one record set. It runs in memory.
type fakeAPI struct {
	*http.ServeMux
	zone   string
	values []string // unquoted
	ttl    int
	// failures are the statuses of the next responses.
	failures []int
	// denied makes Route 53 refuse requests that only read, and Hetzner's actions fail.
	denied bool
}

func (f *fakeAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch auth := r.Header.Get("Authorization"); {
	case auth != "Bearer token" && !strings.HasPrefix(auth, "AWS4-HMAC-SHA256 Credential=token/"):
		http.Error(w, `{"errors":[{"code":9109,"message":"Invalid access token"}]}`, http.StatusForbidden)
	case len(f.failures) > 0:
		http.Error(w, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>", f.failures[0])
		f.failures = f.failures[1:]
	default:
		f.ServeHTTP(w, r)
	}
	return w.Result(), nil
}

func (f *fakeAPI) open(t *testing.T, provider, secret string) Account {
	t.Helper()
	a, err := Open(&cluster.DNSAccount{Provider: provider, KeyID: secret}, cluster.Redacted(secret),
		Config{HTTP: f, API: "https://api.example.com"})
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// withProvider runs a test in fake time.
func withProvider(t *testing.T, provider string, test func(t *testing.T, f *fakeAPI, a Account)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeAPI{ServeMux: http.NewServeMux(), zone: "example.com"}
		map[string]func(){cluster.DNSCloudflare: f.cloudflare, cluster.DNSDigitalOcean: f.digitalOcean,
			cluster.DNSHetzner: f.hetzner, cluster.DNSRoute53: f.route53}[provider]()
		test(t, f, f.open(t, provider, "token"))
	})
}

func eachProvider(t *testing.T, test func(t *testing.T, f *fakeAPI, a Account)) {
	for _, provider := range []string{cluster.DNSCloudflare, cluster.DNSDigitalOcean, cluster.DNSHetzner, cluster.DNSRoute53} {
		t.Run(provider, func(t *testing.T) { withProvider(t, provider, test) })
	}
}

// addAndRemove checks that a record comes and goes, and that the other values stay.
func addAndRemove(t *testing.T, f *fakeAPI, a Account) {
	t.Helper()
	before := slices.Clone(f.values)
	zone, err := a.Zone(t.Context(), name)
	if err != nil || zone != f.zone {
		t.Fatalf("Zone = %q, %v, want %s", zone, err, f.zone)
	}
	if _, err := a.Add(t.Context(), zone, Record{Name: name, Value: value}); err != nil || !slices.Equal(f.values, append(before, value)) {
		t.Fatalf("after Add: %q, %v", f.values, err)
	}
	if err := a.Remove(t.Context(), zone, Record{Name: name, Value: value}); err != nil || !slices.Equal(f.values, before) {
		t.Fatalf("after Remove: %q, %v", f.values, err)
	}
}

func TestProvidersTakeRecords(t *testing.T) { eachProvider(t, addAndRemove) }

func TestOtherValuesAreKept(t *testing.T) {
	eachProvider(t, func(t *testing.T, f *fakeAPI, a Account) {
		f.values, f.ttl = []string{"proof of another program"}, 120
		addAndRemove(t, f, a)
	})
}

func TestDelegatedNameIsItsOwnZone(t *testing.T) {
	eachProvider(t, func(t *testing.T, f *fakeAPI, a Account) {
		f.zone = name
		addAndRemove(t, f, a)
	})
}

func TestTemporaryErrorsAreRetried(t *testing.T) {
	eachProvider(t, func(t *testing.T, f *fakeAPI, a Account) {
		f.failures = []int{http.StatusConflict, http.StatusLocked, http.StatusTooManyRequests, http.StatusBadRequest}
		addAndRemove(t, f, a)
		f.failures = slices.Repeat([]int{http.StatusBadGateway}, 9)
		if _, err := a.Zone(t.Context(), name); !hasStatus(err, http.StatusBadGateway) || len(f.failures) != 9-maxAttempts {
			t.Errorf("%v after %d attempts", err, 9-len(f.failures))
		}
	})
}

func TestWrongAccountsAreExplained(t *testing.T) {
	eachProvider(t, func(t *testing.T, f *fakeAPI, a Account) {
		_, err := a.Zone(t.Context(), "_acme-challenge.example.org")
		wantError(t, err, "no zone for example.org")
		_, err = f.open(t, t.Name()[strings.LastIndex(t.Name(), "/")+1:], "wrong").Zone(t.Context(), name)
		wantError(t, err, "the provider responded: Invalid access token (HTTP 403)")
	})
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}

func TestFailedHetznerActionIsAnError(t *testing.T) {
	withProvider(t, cluster.DNSHetzner, func(t *testing.T, f *fakeAPI, a Account) {
		f.denied = true
		_, err := a.Add(t.Context(), f.zone, Record{Name: name, Value: value})
		wantError(t, err, "did not apply the change: zone is protected")
	})
}

func TestRoute53IsAwaitedUntilInSync(t *testing.T) {
	withProvider(t, cluster.DNSRoute53, func(t *testing.T, f *fakeAPI, a Account) {
		began := time.Now()
		progress, err := a.Add(t.Context(), f.zone, Record{Name: name, Value: value})
		if err != nil {
			t.Fatal(err)
		}
		(&Challenge{progress: progress}).awaitProvider(t.Context())
		if time.Since(began) != applyTime {
			t.Errorf("waited %s, want %s", time.Since(began), applyTime)
		}
	})
}

func TestRoute53KeyWithoutReadPermissions(t *testing.T) {
	withProvider(t, cluster.DNSRoute53, func(t *testing.T, f *fakeAPI, a Account) {
		f.denied = true
		addAndRemove(t, f, a)
		progress, err := a.Add(t.Context(), f.zone, Record{Name: name, Value: "first"})
		if done, again := progress(t.Context()); !done || errors.Join(err, again) != nil {
			t.Errorf("done is %t: %v, %v", done, err, again)
		}
		_, err = a.Add(t.Context(), f.zone, Record{Name: name, Value: "second"})
		wantError(t, err, "allow route53:ListResourceRecordSets")
		if !slices.Equal(f.values, []string{"first"}) {
			t.Errorf("values: %q", f.values)
		}
	})
}
