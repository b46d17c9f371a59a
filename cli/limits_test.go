package cli

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"paas/router"
)

// The numbers in the limits topic match the router's defaults.
func TestLimitsTopicHasTheRoutersNumbers(t *testing.T) {
	l := router.Limits{}.WithDefaults()
	for what, value := range map[string]string{
		"for the TLS handshake, and " +
			fmt.Sprintf("%g s for the head", l.Header.Seconds()): fmt.Sprintf("%g s", l.Handshake.Seconds()),
		"for that head":                     fmt.Sprintf("%d KiB", l.HeaderBytes>>10),
		"without a byte of the request":     fmt.Sprintf("%g s", l.Idle.Seconds()),
		"from its end to the first byte":    fmt.Sprintf("%g s", l.FirstByte.Seconds()),
		"without a byte from either side":   fmt.Sprintf("%g s", l.Idle.Seconds()),
		"requests and WebSockets of one":    fmt.Sprintf("%d,%03d", l.InFlight/1000, l.InFlight%1000),
		"that a connection is kept without": fmt.Sprintf("%g s", l.KeepAlive.Seconds()),
	} {
		if line := fmt.Sprintf("  %-27s %s", value, what); !strings.Contains(topics["limits"], line) {
			t.Errorf("topic limits does not say %q", line)
		}
	}
}

// Every limit in the topic also appears in docs/limits.md.
func TestLimitsPageHasTheTopicsNumbers(t *testing.T) {
	page := documents(t)["../docs/limits.md"]
	found := regexp.MustCompile(`(?m)^  (\d\S*(?: \S+)*)  +\S`).FindAllStringSubmatch(topics["limits"], -1)
	if len(found) < 15 {
		t.Errorf("only %d limits were found: %q", len(found), found)
	}
	for _, limit := range found {
		if !strings.Contains(page, "\n| "+limit[1]+" | ") {
			t.Errorf("docs/limits.md does not have %q", limit[1])
		}
	}
}
