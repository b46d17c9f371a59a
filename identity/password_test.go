package identity

import (
	"context"
	"strings"
	"sync"
	"testing"

	"golang.org/x/crypto/argon2"

	"paas/cluster"
)

func TestPasswordHashes(t *testing.T) {
	p, ctx := NewPasswords(), t.Context()
	hash, err := p.Hash(ctx, "correct horse battery")
	if err != nil {
		t.Fatal(err)
	}
	if again, err := p.Hash(ctx, "correct horse battery"); err != nil || again == hash ||
		!strings.HasPrefix(hash, "$argon2id$v=19$m=19456,t=2,p=1$") {
		t.Errorf("hashes %s and %s, %v", hash, again, err)
	}
	for _, c := range []struct {
		hash     string
		password cluster.Redacted
		want     bool
	}{{hash, "correct horse battery", true}, {hash, "correct horse batterz", false}, {hash, "", false}, {"",
		"correct horse battery", false}, {"", "", false}} {
		if got, err := p.Matches(ctx, c.hash, c.password); err != nil || got != c.want {
			t.Errorf("%q for %q: %t %v", c.password.Reveal(), c.hash, got, err)
		}
	}
	for _, bad := range []string{"x", "$argon2i$v=19$m=19456,t=2,p=1$YWJj$YWJj", strings.Replace(hash, "v=19", "v=16", 1),
		hash[:len(hash)-4]} {
		if got, err := p.Matches(ctx, bad, "correct horse battery"); got || err == nil {
			t.Errorf("hash %q: %t %v", bad, got, err)
		}
	}
}

// A hash of other settings, as a later version may write, is compared by its own.
func TestPasswordHashesCarryTheirSettings(t *testing.T) {
	salt := make([]byte, saltBytes)
	ours := encodeHash(salt, argon2.IDKey([]byte("correct horse battery"), salt, 1, 64, 1, keyBytes))
	cheap := strings.Replace(ours, "m=19456,t=2", "m=64,t=1", 1)
	if got, err := NewPasswords().Matches(t.Context(), cheap, "correct horse battery"); err != nil || !got {
		t.Errorf("%t %v", got, err)
	}
}

func TestConcurrentHashesAreLimited(t *testing.T) {
	p := NewPasswords()
	for range maxConcurrentHashes {
		p.slots <- struct{}{}
	}
	ctx, cancel := context.WithCancel(t.Context())
	var waiting sync.WaitGroup
	waiting.Go(func() {
		if _, err := p.Hash(ctx, "correct horse battery"); cluster.KindOf(err) != cluster.KindUnavailable {
			t.Errorf("while others are hashed: %v", err)
		}
	})
	cancel()
	waiting.Wait()
	<-p.slots
	if _, err := p.Hash(t.Context(), "correct horse battery"); err != nil {
		t.Error(err)
	}
}
