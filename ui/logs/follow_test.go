package logs

import (
	"fmt"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/api/mesh"
	"paas/ui/web"
)

// At every speed, each line is either shown or counted, the rows stay few, and notices about lost lines are kept.
func TestFeedCountsDroppedLines(t *testing.T) {
	site, err := web.New(web.Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		lines    int // in two seconds
		complete bool
	}{{1, true}, {40, true}, {1000, true}, {10_000, false}, {100_000, false}} {
		t.Run(fmt.Sprint(c.lines), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, w := newFeed(), httptest.NewRecorder()
				go func() {
					defer close(f.more)
					for i := range c.lines {
						source := "app"
						if i%(c.lines/2+1) == 3 {
							source = "paas"
						}
						f.add(mesh.LogLine{At: time.Now(), Source: source, Text: "line"})
						time.Sleep(2 * time.Second / time.Duration(c.lines))
					}
				}()
				f.write(t.Context(), w, site.Part("log-row"))
				rows, left := 0, 0
				for row := range strings.SplitSeq(strings.TrimSpace(w.Body.String()), "\n") {
					n := 0
					if _, after, gap := strings.Cut(row, `data-left="`); gap {
						if _, err := fmt.Sscan(strings.Split(after, `"`)[0], &n); err != nil {
							t.Fatal(err)
						}
						left += n
					} else {
						rows++
					}
				}
				if rows+left != c.lines || c.complete != (left == 0) || rows > 10*linesShown {
					t.Errorf("%d rows, %d left out", rows, left)
				}
				if c.lines > 40 && strings.Count(w.Body.String(), ">paas<") < 2 {
					t.Error("a notice of missing lines is gone")
				}
			})
		})
	}
}
