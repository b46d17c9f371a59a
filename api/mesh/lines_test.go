package mesh

import (
	"slices"
	"strings"
	"testing"

	"paas/cluster/logline"
)

func TestLinesAreCut(t *testing.T) {
	var got []string
	l := &Lines{Take: func(text string) { got = append(got, text) }}
	for _, p := range []string{"a\nb", "c\r\n\n", "\xff", "d\n" + strings.Repeat("x", 2*logline.MaxText) + "\nend"} {
		if n, err := l.Write([]byte(p)); n != len(p) || err != nil {
			t.Errorf("%d of %d, %v", n, len(p), err)
		}
	}
	l.Flush()
	l.Flush()
	if want := []string{"a", "bc", "\uFFFDd", strings.Repeat("x", logline.MaxText), "end"}; !slices.Equal(got, want) {
		t.Errorf("%.50q", got)
	}
}
