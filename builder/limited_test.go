package builder

import (
	"strings"
	"testing"
)

func TestOutOfMemoryIsReportedOnlyForKilledSteps(t *testing.T) {
	const limit = 512 << 20
	killed := outOfMemory("executor failed running [/bin/sh -c x]: exit code: 137", limit)
	if !strings.HasPrefix(killed, "the build ran out of memory (512 MiB") {
		t.Error(killed)
	}
	other := outOfMemory("executor failed running [/bin/sh -c 1137]: exit code: 1", limit)
	if strings.HasPrefix(other, "the build ran out") || !strings.Contains(other, "exit code: 1 (out of memory") {
		t.Error(other)
	}
}
