package tomlfile

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestTheFullNamesOfKeysShareOneBudget(t *testing.T) {
	var keys []string
	for i := range 10_000 {
		keys = append(keys, fmt.Sprintf("k%d = 1.5", i))
	}
	lines, inline := strings.Join(keys, "\n"), strings.Join(keys, ", ")
	for _, format := range []string{"[%s]\n" + lines, "[['%s']]\n" + lines, "%s = {" + inline + "}", "%s = [\n[{a = {" + inline + "}}]]"} {
		if err := Decode(fmt.Sprintf(format, "short"), new(any)); err != nil {
			t.Errorf("%.20q with a short name: %v", format, err)
		}
		err := Decode(fmt.Sprintf(format, strings.Repeat("x", 10_000)), new(any))
		if _, exceeded := errors.AsType[*LimitError](err); !exceeded {
			t.Errorf("%.20q with a long name: %v", format, err)
		}
	}
}

// FuzzTooDeep demands that nothing deep gets to the parser.
func FuzzTooDeep(f *testing.F) {
	for _, s := range []string{"a.b = 1", "a = \"\"\"x\"\"\"\"\"\nb.c = 2", "a = '\\'\nb.c.d = '''\n'''", "[[a]]\n[a.b]", "a = [[{b.c = 1}]]", "a=\"\\\\\"#\"\n"} {
		f.Add(strings.Replace(s, "b.c", strings.Repeat("b.", 20)+"c", 1))
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if len(text) > 4096 {
			return
		}
		values := map[string]any{}
		if err := Decode(text, &values); err == nil && depthOf(values) > 4*MaxNesting {
			t.Fatalf("%d deep", depthOf(values))
		}
	})
}

// depthOf is how deep tables and lists lie in one another.
func depthOf(v any) (depth int) {
	switch v := v.(type) {
	case map[string]any:
		for _, sub := range v {
			depth = max(depth, 1+depthOf(sub))
		}
	case []map[string]any:
		for _, sub := range v {
			depth = max(depth, 1+depthOf(sub))
		}
	case []any:
		for _, sub := range v {
			depth = max(depth, 1+depthOf(sub))
		}
	}
	return depth
}
