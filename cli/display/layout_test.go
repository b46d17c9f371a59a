package display

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
)

func TestProseStaysInItsColumn(t *testing.T) {
	for _, c := range []struct {
		text  string
		width int
		want  string
	}{
		{"  -d, --detach     do not wait for the end of it", 42,
			"  -d, --detach     do not wait for the end\n                   of it"},
		{"  Operate    certs  nodes  join  users  token", 36, "  Operate    certs nodes join users\n             token"},
		{"  a very long command line --flag      what it does is told", 40,
			"  a very long command line --flag\n      what it does is told"},
		{strings.Repeat("word ", 15) + "end\nand on", 80, strings.TrimSpace(strings.Repeat("word ", 15)) + " end\nand on"},
		{strings.Repeat("word ", 15) + "end\nand on", 60,
			strings.TrimSpace(strings.Repeat("word ", 12)) + "\nword word word end and on"},
	} {
		if diff := cmp.Diff(c.want, FitPage(c.text, c.width)); diff != "" {
			t.Errorf("%q at %d: %s", c.text, c.width, diff)
		}
	}
}

func TestCommandLinesStayCommandLines(t *testing.T) {
	got := FitCommand("paas autoscale set web --schedule '0 8 * * mon-fri=5' --min 2", 40)
	want := []string{`  paas autoscale set web --schedule \`, `      '0 8 * * mon-fri=5' --min 2`}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestTablesFitTheTerminal(t *testing.T) {
	head := []string{"HOST", "CERTIFICATE", "DNS"}
	row := []string{"shop.example.com", "the cluster's own authority until the public one is there", "leads to 192.0.2.10"}
	for _, width := range []int{60, 80, 120, 30} {
		text := align([][]string{head, row}, Style{}, width)
		if long := overlongLines(text, width); long != nil {
			t.Errorf("at %d columns: %q", width, long)
		}
	}
	want := "HOST              CERTIFICATE         DNS\n" +
		"shop.example.com  the cluster's own   leads to\n" +
		"                  authority until     192.0.2.10\n" +
		"                  the public one is\n" +
		"                  there\n"
	if diff := cmp.Diff(want, align([][]string{head, row}, Style{}, 56)); diff != "" {
		t.Error(diff)
	}
	want = "APP   STATE\n  URL\nblog  ✓ healthy\n  https://blog.localhost\n" // words are not broken to save space
	if diff := cmp.Diff(want, align([][]string{{"APP", "STATE", "URL"}, {"blog", "✓ healthy", "https://blog.localhost"}},
		Style{}, 30)); diff != "" {
		t.Error(diff)
	}
	if got := align([][]string{head, row}, Style{}, 0); strings.Count(got, "\n") != 2 {
		t.Errorf("without a limit: %s", got)
	}
}

// overlongLines returns the lines of text that exceed width, except those that are a single word.
func overlongLines(text string, width int) (out []string) {
	for line := range strings.SplitSeq(Visible(text), "\n") {
		if utf8.RuneCountInString(line) > width && len(strings.Fields(strings.TrimSuffix(line, ` \`))) > 1 {
			out = append(out, line)
		}
	}
	return out
}

func TestADryRunStaysWithItsCommand(t *testing.T) {
	for width := 20; width < 60; width++ {
		for _, line := range wrapWords("", strings.Fields("each refusal names its file and line: paas apply --dry-run"), 0, width) {
			if strings.HasSuffix(line, "apply") {
				t.Errorf("at %d columns, a line is %q", width, line)
			}
		}
	}
}
