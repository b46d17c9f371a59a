package detect

import (
	"bytes"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/moby/buildkit/frontend/dockerfile/parser"
	"github.com/moby/buildkit/frontend/dockerfile/shell"
)

// CopiedPaths returns what any stage of a Dockerfile reads from its context, as sorted patterns of path.Match. "."
// stands for the whole context, and for a path with a variable whose value is not known. args are the build arguments;
// with nil, no variable is known.
func CopiedPaths(dockerfile []byte, args map[string]string) (paths []string) {
	parsed, err := parser.Parse(bytes.NewReader(dockerfile))
	if err != nil {
		return []string{"."} // the build reports it
	}
	lex, known := shell.NewLex(parsed.EscapeToken), maps.Clone(args)
	lex.SkipUnsetEnv = true
	d := &dockerfileReader{lex: lex, args: known}
	for _, n := range parsed.AST.Children {
		if strings.EqualFold(n.Value, "arg") && args != nil {
			for _, word := range following(n) {
				name, value, hasDefault := strings.Cut(word, "=")
				if _, given := args[name]; hasDefault && !given {
					known[name] = unquoted(value) // not expanded, because a chain of defaults can grow exponentially
				}
			}
		}
		for _, word := range contextSources(n) {
			name, err := ".", error(nil)
			if strings.Count(word, "$") <= maxPathVariables && !strings.Contains(word, "//") { // ${A//x/$B} multiplies
				name, err = d.expand(word)
			}
			if name = path.Clean("/" + name)[1:]; err != nil || name == "" || len(name) > maxPathBytes ||
				strings.Contains(name, "$") || strings.Contains(name, "**") {
				name = "."
			}
			if paths = append(paths, name); len(paths) > maxCopiedPaths {
				return []string{"."}
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Beyond these limits, CopiedPaths assumes the whole context.
const (
	maxPathVariables = 2
	maxPathBytes     = 1024
	maxCopiedPaths   = 500
)

// contextSources returns the words of an instruction that name files of the context.
func contextSources(n *parser.Node) (sources []string) {
	switch words := following(n); strings.ToLower(n.Value) {
	case "copy", "add":
		if len(words) < 2 || slices.ContainsFunc(n.Flags, func(f string) bool { return strings.HasPrefix(f, "--from=") }) {
			return nil
		}
		return slices.DeleteFunc(words[:len(words)-1], func(w string) bool { return strings.HasPrefix(w, "<<") || remoteRE().MatchString(w) })
	case "run":
		for _, flag := range n.Flags {
			list, isMount := strings.CutPrefix(unquoted(flag), "--mount=")
			options := map[string]string{"type": "bind"}
			for field := range strings.SplitSeq(list, ",") {
				key, value, _ := strings.Cut(field, "=")
				options[strings.ToLower(key)] = value
			}
			if isMount && options["type"] == "bind" && options["from"] == "" {
				sources = append(sources, options["source"]+options["src"])
			}
		}
	case "onbuild":
		return []string{"."}
	}
	return sources
}
