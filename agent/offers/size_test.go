package offers

import (
	"context"
	"os"
	"strings"
	"testing"
)

func TestSizeCountsEachFileOnceAndFollowsNoLink(t *testing.T) {
	n, dir := withOffer(t)
	photos := dir + "/photos"
	must(t, os.Mkdir(photos+"/\xff", 0o755), os.WriteFile(photos+"/\xff/b", make([]byte, 300), 0o644), os.Link(photos+"/\xff/b", photos+"/c"),
		os.WriteFile(photos+"/d", make([]byte, 20), 0o644), os.WriteFile(dir+"/outside", make([]byte, 4000), 0o644), os.Symlink(dir, photos+"/up"))
	if size, err := n.Size(t.Context(), existing(photos)); size != 320 || err != nil {
		t.Errorf("got %d, %v", size, err)
	}
}

func TestSizeReportsThatItIsIncomplete(t *testing.T) {
	n, dir := withOffer(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := n.Size(ended, existing(dir+"/photos")); err == nil {
		t.Error("a walk without time is complete")
	}
	must(t, os.MkdirAll(dir+"/deep"+strings.Repeat("/d", maxDepth+1), 0o755))
	if _, err := n.Size(t.Context(), existing(dir+"/deep")); err == nil {
		t.Error("a walk that stops at its depth is complete")
	}
}

func TestSizeDoesNotShareTheTurnOfTheVolume(t *testing.T) {
	n, dir := withOffer(t)
	_, err := With(t.Context(), n, existing(dir+"/photos"), func(string) (int64, error) { return n.Size(t.Context(), existing(dir+"/photos")) })
	must(t, err)
}
