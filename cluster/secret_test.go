package cluster

import (
	"slices"
	"testing"
)

func TestConfigDifferencesNameKeysOnly(t *testing.T) {
	sealed := func(text string) Secret { return Secret{Key: "k", Box: []byte(text)} }
	now := map[string]Secret{"GONE": sealed("a"), "KEPT": sealed("b"), "OTHER": sealed("c")}
	next := map[string]Secret{"KEPT": sealed("b"), "OTHER": sealed("d"), "BACK": sealed("e")}
	want := []ConfigDifference{{Key: "BACK", Has: true}, {Key: "GONE", Had: true}, {Key: "OTHER", Had: true, Has: true}}
	if got := ConfigDifferences(now, next); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := ConfigDifferences(now, now); got != nil {
		t.Errorf("a config differs from itself: %+v", got)
	}
}
