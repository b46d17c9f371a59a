package store

import (
	"bytes"
	"strings"
	"testing"

	"github.com/fxamacker/cbor/v2"
	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"paas/cluster"
	"paas/store/codec"
	"paas/store/command"
)

func TestUnknownEntryStopsTheServerWithAClearMessage(t *testing.T) {
	const version, createApp = 1, 2
	unknown, err := codec.Marshal([]any{version, 999, cbor.RawMessage{0xa0}})
	if err != nil {
		t.Fatal(err)
	}
	newer, err := codec.Marshal([]any{9, createApp, cbor.RawMessage{0xa0}})
	if err != nil {
		t.Fatal(err)
	}
	field, err := codec.Marshal(map[string]any{"actor": "ann", "at": epoch, "Name": "blog", "NewField": true})
	if err != nil {
		t.Fatal(err)
	}
	newField, err := codec.Marshal([]any{version, createApp, cbor.RawMessage(field)})
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{"unknown type": unknown, "newer version": newer, "new field": newField,
		"garbage": []byte("garbage")} {
		t.Run(name, func(t *testing.T) {
			f := &fsm{view: newView(quiet())}
			defer func() {
				text, ok := recover().(string)
				if !ok || !strings.Contains(text, "log entry 7") || !strings.Contains(text, "newer or damaged") {
					t.Errorf("panic says %q", text)
				}
			}()
			f.Apply(&raft.Log{Index: 7, Type: raft.LogCommand, Data: data})
			t.Error("applied")
		})
	}
}

// TestBatchesAreTheSameAsSingles: how Raft groups entries must not matter.
func TestBatchesAreTheSameAsSingles(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		list := []command.Command{bootstrapCommand()}
		for n := range rapid.IntRange(0, 30).Draw(rt, "commands") {
			// Depending on its predecessors, each of these is accepted, rejected or changes nothing.
			app := rapid.SampledFrom([]cluster.AppName{"blog", "shop"}).Draw(rt, "app")
			list = append(list, rapid.SampledFrom([]command.Command{
				command.CreateApp{By: by(n), Name: app},
				command.ChangeConfig{By: by(n), App: app, Set: map[string]cluster.Secret{"A": sealed("1")}},
				command.ChangeConfig{By: by(n), App: app, Unset: []string{"A"}},
				command.SetMaintenance{By: by(n), App: app, On: true},
				command.DestroyApp{By: by(n), Name: app},
			}).Draw(rt, "command"))
		}
		one, many := &fsm{view: newView(quiet())}, &fsm{view: newView(quiet())}
		var logs []*raft.Log
		for i, c := range list {
			data, err := command.Encode(c)
			if err != nil {
				rt.Fatal(err)
			}
			logs = append(logs, &raft.Log{Index: uint64(i + 1), Type: raft.LogCommand, Data: data})
			one.Apply(logs[i])
		}
		for len(logs) > 0 {
			n := rapid.IntRange(1, len(logs)).Draw(rt, "batch")
			many.ApplyBatch(logs[:n])
			logs = logs[n:]
		}
		if !bytes.Equal(stateBytes(t, one.view.state()), stateBytes(t, many.view.state())) {
			rt.Fatal("batches give another state")
		}
	})
}
