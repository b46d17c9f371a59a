package certs

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"go.uber.org/zap"
)

// TestFailedTriesAreNotRepeated: a router without servers tries to get its certificates for as long as it runs.
func TestFailedTriesAreNotRepeated(t *testing.T) {
	var said bytes.Buffer
	log := zap.New(zapCore{handler: slog.NewTextHandler(&said, nil)})
	log.Error(repeated)
	log.Warn(repeated)
	if said.Len() > 0 {
		t.Errorf("said %s", &said)
	}
	log.Warn("something else")
	if !strings.Contains(said.String(), "level=WARN") {
		t.Errorf("said %q of something else", &said)
	}
}

// certmagic logs its storage with zap.Any. Printing a map while another goroutine takes a lock would end the process.
func TestStoragesAreLoggedByName(t *testing.T) {
	for name, s := range map[string]any{"local": &localStorage{}, "cluster": &storage{}} {
		var out bytes.Buffer
		zap.New(zapCore{handler: slog.NewTextHandler(&out, nil)}).With(zap.Any("storage", s)).Error("unable to release lock")
		if !strings.HasSuffix(out.String(), " storage="+name+"\n") {
			t.Errorf("the %s storage is logged as %s", name, &out)
		}
	}
}
