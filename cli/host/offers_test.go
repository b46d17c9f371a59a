//go:build linux

package host

import (
	"strings"
	"testing"

	"paas/agent/offers"
	"paas/cli/display"
)

func TestANewOfferMentionsItsDelay(t *testing.T) {
	var said strings.Builder
	printOffer(&display.Output{Out: &said, Err: &said}, offers.Offer{Path: "/mnt/big"})
	if got := said.String(); !strings.Contains(got, "a few seconds") || !strings.Contains(got, "paas nodes info") {
		t.Errorf("printed %q", got)
	}
}
