package detect

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"paas/builder/plain"
	"paas/builder/schema"
	"paas/cluster"
	"paas/cluster/format"
)

// What word processors make of quotes, and what to do about it.
const (
	typographicQuotes = "\u201c\u201d\u201e\u2018\u2019"
	straightHint      = "use plain quotes (\") instead of typographic quotes"
)

// tomlReader reads a strict document: the first thing that is wrong sticks, and
// everything read after it is zero.
type tomlReader struct {
	lines map[string]int
	err   *cluster.Error
}

// tomlTable is one table of the document.
type tomlTable struct {
	r      *tomlReader
	path   string
	values map[string]any
}

// readTOML parses a paas.toml; the returned table is its root.
func readTOML(file string) (tomlTable, error) {
	text, err := plain.Text([]byte(file))
	if err != nil {
		return tomlTable{}, notText(ManifestFile, err)
	}
	if line := tooDeep(text); line > 0 {
		return tomlTable{}, FailedAt(ManifestFile, line, "nested more than %d levels deep", maxNesting).
			WithHint("see the file format: paas help paas.toml")
	}
	values := map[string]any{}
	if _, err := toml.Decode(text, &values); err != nil {
		var p toml.ParseError
		if errors.As(err, &p) {
			line, hint := errorLine(text, p.Position), "fix the line; see the file format: paas help paas.toml"
			if lines := strings.Split(text, "\n"); line <= len(lines) && strings.ContainsAny(lines[max(line, 1)-1], typographicQuotes) {
				hint = straightHint
			}
			return tomlTable{}, FailedAt(ManifestFile, line, "%s", p.Message).WithHint(hint).Wrap(err)
		}
		return tomlTable{}, FailedAt(ManifestFile, 0, "%s", strings.TrimPrefix(err.Error(), "toml: "))
	}
	return tomlTable{r: &tomlReader{lines: tomlLines(text)}, values: values}, nil
}

// errorLine is the line of a syntax error. The parser counts the newline that it
// stumbled over, so that its own line may be the one after.
func errorLine(text string, at toml.Position) int {
	if at.Start <= 0 || at.Start > len(text) {
		return at.Line
	}
	return min(at.Line, 1+strings.Count(text[:at.Start], "\n"))
}

// fail records what is wrong with key.
func (t tomlTable) fail(key, format string, args ...any) *cluster.Error {
	path := join(t.path, key)
	e := FailedAt(ManifestFile, lineOf(t.r.lines, path), "%s", fmt.Sprintf(format, args...))
	if t.r.err == nil {
		t.r.err = e
	}
	return e
}

// failHint is fail with a hint.
func (t tomlTable) failHint(key, hint, format string, args ...any) {
	if t.r.err == nil {
		t.r.err = t.fail(key, format, args...).WithHint(hint)
	}
}

// only rejects the first key of the table that is not among keys.
func (t tomlTable) only(keys []schema.Key) {
	known := schema.Names(keys)
	var unknown []string
	for key := range t.values {
		if !slices.Contains(known, key) {
			unknown = append(unknown, key)
		}
	}
	if len(unknown) == 0 {
		return
	}
	slices.SortFunc(unknown, func(a, b string) int {
		return cmp.Or(lineOf(t.r.lines, join(t.path, a))-lineOf(t.r.lines, join(t.path, b)), strings.Compare(a, b))
	})
	key, where := unknown[0], "at the top level"
	if t.path != "" {
		where = "in [" + t.path + "]"
	}
	hint := "valid keys " + where + ": " + strings.Join(known, ", ")
	if near := cluster.Nearest(key, known); len(near) > 0 {
		hint = "did you mean " + strings.Join(near, " or ") + "?"
	}
	t.failHint(key, hint, "unknown key %s %s", plain.Quote(key), where)
}

// table returns a sub-table; an absent one is empty.
func (t tomlTable) table(key string) tomlTable {
	sub := tomlTable{r: t.r, path: join(t.path, key)}
	switch v := t.values[key].(type) {
	case nil:
	case map[string]any:
		sub.values = v
	default:
		t.failHint(key, "write it as ["+sub.path+"]", "%s must be a table", sub.path)
	}
	return sub
}

// text returns a string; "" when absent. An empty one is refused.
func (t tomlTable) text(key string) string {
	switch v := t.values[key].(type) {
	case nil:
	case string:
		if v == "" {
			t.failHint(key, "remove the line, or give it a value", "%s is empty", join(t.path, key))
		}
		return v
	default:
		t.failHint(key, fmt.Sprintf("write it as %s = %q", key, fmt.Sprint(v)), "%s must be a string", join(t.path, key))
	}
	return ""
}

// integer returns a whole number within low and high; 0 when absent.
func (t tomlTable) integer(key string, low, high int64) int {
	switch v := t.values[key].(type) {
	case nil:
		return 0
	case int64:
		if v >= low && v <= high {
			return int(v)
		}
	}
	t.fail(key, "%s must be an integer from %d to %d", join(t.path, key), low, high)
	return 0
}

// duration returns a positive duration up to most; 0 when absent.
func (t tomlTable) duration(key string, most time.Duration) time.Duration {
	v, there := t.values[key]
	if !there {
		return 0
	}
	s, _ := v.(string)
	d, err := time.ParseDuration(s)
	if err != nil || d <= 0 || d > most {
		t.failHint(key, fmt.Sprintf(`write it as %s = "30s"`, key), "%s must be a duration of at most %s", join(t.path, key), format.Duration(most))
		return 0
	}
	return d
}

// bytes returns an amount of memory such as "256M"; 0 when absent.
func (t tomlTable) bytes(key string) int64 {
	v, there := t.values[key]
	if !there {
		return 0
	}
	s, _ := v.(string)
	n, ok := cluster.ParseBytes(s)
	if !ok || n < 8<<20 || n > 4<<40 {
		t.failHint(key, fmt.Sprintf(`write it as %s = "256M"`, key), "%s must be a memory size from 8M to 4T", join(t.path, key))
		return 0
	}
	return n
}

// milli returns a share of a CPU, 0.1 or "100m", in thousandths; 0 when absent.
func (t tomlTable) milli(key string) int64 {
	n, ok := int64(0), false
	switch v := t.values[key].(type) {
	case nil:
		return 0
	case int64:
		n, ok = v*1000, v < 1000
	case float64:
		n, ok = int64(math.Round(v*1000)), v < 1000
	case string:
		i, err := strconv.ParseInt(strings.TrimSuffix(v, "m"), 10, 32)
		n, ok = i, err == nil && strings.HasSuffix(v, "m")
	}
	if !ok || n < 1 || n > 1000_000 {
		t.failHint(key, fmt.Sprintf(`write it as %s = 0.5 or %s = "500m"`, key, key), "%s must be a number of CPUs", join(t.path, key))
		return 0
	}
	return n
}

// constraints returns what a list of texts asks of nodes.
func (t tomlTable) constraints(key string) []cluster.Constraint {
	v, there := t.values[key]
	if !there {
		return nil
	}
	list, ok := v.([]any)
	if !ok || len(list) > cluster.MaxConstraints {
		t.failHint(key, fmt.Sprintf(`write it as %s = ["disk=ssd", "zone!=c"]`, key), "%s must be a list of at most %d constraints", join(t.path, key), cluster.MaxConstraints)
		return nil
	}
	var out []cluster.Constraint
	for _, one := range list {
		text, _ := one.(string)
		c, err := cluster.ParseConstraint(text)
		t.check(key, err)
		out = append(out, c)
	}
	return out
}

// texts returns a table of strings; whole numbers and true or false become text.
func (t tomlTable) texts(key string) map[string]string {
	sub := t.table(key)
	if len(sub.values) == 0 {
		return nil
	}
	out := map[string]string{}
	for k, v := range sub.values {
		switch v := v.(type) {
		case string:
			out[k] = v
		case int64, bool, float64:
			out[k] = fmt.Sprint(v)
		default:
			sub.failHint(k, fmt.Sprintf(`write it as %s = "…"`, k), "%s must be a string", join(sub.path, k))
		}
	}
	return out
}
