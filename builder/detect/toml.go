package detect

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"paas/builder/plain"
	"paas/builder/schema"
	"paas/builder/tomlfile"
	"paas/cluster"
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
	// key is the path of the key that err is about.
	key string
	// embedded is set if the values come from another file, whose reader adds the position to err.
	embedded bool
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
	values := map[string]any{}
	if err := tomlfile.Decode(text, &values); err != nil {
		if limit, ok := errors.AsType[*tomlfile.LimitError](err); ok {
			return tomlTable{}, FailedAt(ManifestFile, limit.Line, "%s", limit.Reason).WithFix("see the file format", "paas help paas.toml")
		}
		if p, ok := errors.AsType[toml.ParseError](err); ok {
			line, fix := errorLine(text, p.Position), cluster.NewFix("fix the line; see the file format", "paas help paas.toml")
			if lines := strings.Split(text, "\n"); line <= len(lines) && strings.ContainsAny(lines[max(line, 1)-1], typographicQuotes) {
				fix = cluster.Fix{Text: straightHint}
			}
			return tomlTable{}, FailedAt(ManifestFile, line, "%s", p.Message).WithFixes(fix).Wrap(err)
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
	if t.r.embedded {
		e = Failed(ManifestFile, format, args...)
	}
	if t.r.err == nil {
		t.r.err, t.r.key = e, path
	}
	return e
}

// failHint is fail with a hint.
func (t tomlTable) failHint(key, hint, format string, args ...any) {
	t.failWithFix(key, cluster.Fix{Text: hint}, format, args...)
}

func (t tomlTable) failWithFix(key string, fix cluster.Fix, format string, args ...any) {
	if t.r.err == nil {
		t.r.err = t.fail(key, format, args...).WithFixes(fix)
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

// decode checks the table against keys, and stores their values in the struct that record points to. It also returns
// the values by name, for the keys that have no field.
func (t tomlTable) decode(keys []schema.Key, record any) map[string]any {
	t.only(keys)
	decoded := map[string]any{}
	for _, k := range keys {
		decoded[k.Name] = t.decodeAs(k.Name, k, record)
	}
	return decoded
}

// decodeAs decodes one value by the rules of k. It returns nil if the key is absent.
func (t tomlTable) decodeAs(key string, k schema.Key, record any) any {
	if !t.has(key) {
		return nil
	}
	k.Name = key
	value, err := k.Decode(join(t.path, key), t.values[key], record)
	t.check(key, err)
	return value
}

func (t tomlTable) has(key string) bool { return t.values[key] != nil }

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
