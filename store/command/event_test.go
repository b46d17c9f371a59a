package command

import (
	"fmt"
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

func TestEventsHaveTheWordingOfTheFeatureLevel(t *testing.T) {
	const old, current = "v2 did not stay up: exit 3; v1 serves again", "v2 crashed after going live: exit 3; rolled back to v1"
	for level, want := range map[int]string{0: old, 3: old, 4: current, 5: current} {
		d := new(cluster.State).Draft(1)
		d.PutSettings(cluster.Settings{FeatureLevel: level})
		By{}.record(d, cluster.Event{Action: "deployment.failed/relapsed"}, "v2", "exit 3", "v1")
		if e := slices.Collect(d.State().EventsSince(0))[0]; e.Text != want || e.Action != "deployment.failed" {
			t.Errorf("level %d: got %+v, want %q", level, e, want)
		}
	}
}

func TestReleasedRewordingsNeverChange(t *testing.T) {
	sum := crc32.NewIEEE()
	for _, key := range slices.Sorted(maps.Keys(sentences)) {
		if w := sentences[key]; w[4] != "" {
			fmt.Fprintln(sum, w.at(3), w.at(4))
		}
	}
	if got := sum.Sum32(); got != 0xd74eb13c {
		t.Errorf("checksum %#x: old logs would replay with other text; add a wording with a new level instead", got)
	}
}

// Vet cannot check formats that come from a table.
func TestSentencesFitTheirArguments(t *testing.T) {
	files, _ := filepath.Glob("*.go")
	use := regexp.MustCompile(`^(?:sentence\(d,|\w+\.record\(d, cluster.Event\{Action:) "(.*?)"`)
	for _, name := range files {
		source, _ := os.ReadFile(name)
		file, err := parser.ParseFile(gotoken.NewFileSet(), name, source, 0)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				continue
			}
			key := use.FindSubmatch(source[call.Pos()-file.FileStart:])
			for level := 0; key != nil && level <= cluster.FeatureLevel; level++ {
				format := strings.ReplaceAll(sentences[string(key[1])].at(level), "%%", "")
				if args := len(call.Args) - 2; format == "" || strings.Count(format, "%") != args {
					t.Errorf("%s: %s has %d arguments for %q", name, key[1], args, format)
				}
			}
		}
	}
}
