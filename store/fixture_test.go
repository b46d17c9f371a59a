package store

import (
	"bytes"
	"log/slog"
	"testing"
	"time"

	"paas/cluster"
	"paas/store/codec"
	"paas/store/command"
)

const (
	nodeA = cluster.NodeID("aaaaaaaaaaaaaaaa")
	nodeB = cluster.NodeID("bbbbbbbbbbbbbbbb")
)

var epoch = time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)

// by returns the author of a command that is proposed n seconds after the epoch.
func by(n int) command.By {
	return command.By{Actor: "ann", At: epoch.Add(time.Duration(n) * time.Second)}
}

func sealed(s string) cluster.Secret { return cluster.Secret{Key: "k", Box: []byte(s)} }

func token(id cluster.TokenID, scope cluster.Scope) cluster.Token {
	return cluster.Token{ID: id, Name: "laptop", Hash: make([]byte, 32), Scope: scope}
}

func bootstrapCommand() command.Bootstrap {
	return command.Bootstrap{By: by(0), Settings: cluster.Settings{
		ID: "0123456789abcdef", Domain: "apps.example.com", CAKey: sealed("ca"), FeatureLevel: cluster.FeatureLevel,
	}}
}

// sampleState returns the state of a cluster with an app and a token.
func sampleState(tb testing.TB) *cluster.State {
	tb.Helper()
	s := &cluster.State{}
	for _, c := range []command.Command{
		bootstrapCommand(),
		command.CreateApp{By: by(1), Name: "blog"},
		command.CreateToken{By: by(2), Token: token("000000000001", cluster.ScopeAdmin)},
	} {
		var err error
		if s, _, err = command.Apply(s, s.Index()+1, c); err != nil {
			tb.Fatalf("apply %T: %v", c, err)
		}
	}
	return s
}

func stateBytes(tb testing.TB, s *cluster.State) []byte {
	tb.Helper()
	var b bytes.Buffer
	if err := codec.WriteSnapshot(&b, s); err != nil {
		tb.Fatal(err)
	}
	return b.Bytes()
}

// quiet returns a logger that discards everything.
func quiet() *slog.Logger { return slog.New(slog.DiscardHandler) }
