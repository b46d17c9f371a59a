package access

import (
	"crypto/hmac"
	"crypto/sha256"
	"net/netip"
	"testing"
	"time"

	"paas/cluster"
	"paas/identity"
)

func TestUnchangedRulesKeepTheirState(t *testing.T) {
	traffic := cluster.TrafficRules{User: "staging", Rate: cluster.Rate{Requests: 5, Per: time.Hour}}
	before := NewRules(&cluster.Route{Traffic: &traffic}, nil, nil)
	traffic.Deny = []string{"192.0.2.0/24"}
	after := NewRules(&cluster.Route{Traffic: &traffic}, before, nil)
	if after == before || after.auth != before.auth || after.rate != before.rate {
		t.Errorf("rules are %+v, were %+v", after, before)
	}
}

// A client without guesses left does not affect others that send the same credentials.
func TestClientsHaveGuessesOfTheirOwn(t *testing.T) {
	passwords := identity.NewPasswords()
	hash, err := passwords.Hash(t.Context(), "correct horse")
	if err != nil {
		t.Fatal(err)
	}
	g := newBasicAuth("staging", hash, passwords)
	const right = "Basic c3RhZ2luZzpjb3JyZWN0IGhvcnNl"
	out, other, now := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2"), time.Now()
	for g.attempts.take(out, now) == 0 {
	}
	var waiting wrongGuess // the first client's guess
	mac := hmac.New(sha256.New, g.key)
	mac.Write([]byte("staging:correct horse"))
	waiting.client, waiting.digest = clientKey(out), [sha256.Size]byte(mac.Sum(nil))
	begun, end := make(chan struct{}), make(chan struct{})
	go g.checks.Do(waiting.key(), func() (any, error) { close(begun); <-end; return Verdict{Reason: TooManyGuesses}, nil })
	defer close(end)
	<-begun
	if v := g.admit([]byte(right), other, now); v.Reason != Admitted {
		t.Errorf("the other client got %+v", v)
	}
}
