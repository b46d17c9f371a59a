package compose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/interpolation"
	"github.com/compose-spec/compose-go/v2/types"

	"paas/cluster"
)

// wordBytes estimates the memory for a word of a command with secrets, which can become a variable.
const wordBytes = 100

// word is an argument of a command, with the origins of its text.
type word []span

// splitter splits a command line into words.
type splitter func(line string) ([]string, error)

func splitLikeCompose(line string) ([]string, error) {
	var words types.ShellCommand
	err := words.DecodeMapstructure(line)
	return words, err
}

// deferCommand returns a cast that replaces a command with secrets by a handle. The handle is one plain word, so it
// passes unchanged through merges and parsers until hide resolves it.
func (l *loader) deferCommand(split splitter) interpolation.Cast {
	handles := map[string]string{} // a file that is included twice must give equal results
	return func(text string) (any, error) {
		marked := l.emptied(l.substituted)
		if marked == text {
			return text, nil
		}
		if handles[marked] == "" {
			if !l.budget.expand(wordBytes * len(strings.Fields(marked))) {
				return nil, l.budget.err
			}
			words, err := l.tracer.split(marked, split)
			if err != nil {
				return `"`, nil // compose-go reports this invalid line, unless another file overrides it
			}
			handles[marked] = fmt.Sprint("command", len(l.commands), strings.ToLower(l.tracer.prefix))
			l.commands[handles[marked]] = words
		}
		return handles[marked], nil
	}
}

// split returns exactly the words of the line without its marks, of which it must have some. If a mark changes how the
// line is split, as it can after a backslash, all words count as secret.
func (t *tracer) split(marked string, split splitter) ([]word, error) {
	plain, err := split(t.reveal(marked))
	if err != nil {
		return nil, err
	}
	var words []word
	var current origin
	texts, err := split(marked)
	same := err == nil
	for _, text := range texts {
		w := t.spans(text, current)
		current = w[len(w)-1].origin
		if text = joinSpans(w); len(words) < len(plain) && text == plain[len(words)] {
			words = append(words, w)
		} else if text != "" { // a mark between spaces is a word of its own
			same = false
		}
	}
	if !same || len(words) != len(plain) {
		words, current = nil, t.spans(marked, origin{})[1].origin
		for _, text := range plain {
			words = append(words, word{{text, current}})
		}
	}
	return words, nil
}

// hide returns a command with references in place of its secrets, because commands are stored and shown in plain text.
// It adds their values to the service's environment, from which the node fills them in.
func (s *service) hide(command []string) (hidden []string) {
	var words []word
	for _, arg := range command {
		if deferred, ok := s.commands[arg]; ok {
			words = append(words, deferred...)
		} else {
			words = append(words, word{{text: arg}})
		}
	}
	named := s.namedSecrets(joinSpans(slices.Concat(words...)))
	for _, w := range words {
		hidden = append(hidden, s.hideWord(w, named))
	}
	return hidden
}

// hideWord replaces the generated values and the named secrets of a word, and then all other text with a secret origin.
func (s *service) hideWord(w word, named []origin) string {
	text := joinSpans(w)
	if len(w) == 1 && len(named) == 0 && cluster.References(text) == nil {
		return s.hideSpan(w[0])
	}
	whole := newTracer()
	var pairs []string
	for _, o := range s.wholeValues(text, named) {
		pairs = append(pairs, o.value, whole.mark(o))
	}
	var b strings.Builder
	w = slices.Clone(w)
	for _, piece := range whole.spans(strings.NewReplacer(pairs...).Replace(text), origin{}) {
		var head word
		head, w = w.cut(len(piece.text))
		if piece.name != "" {
			b.WriteString(cluster.Reference(piece.name))
			continue
		}
		for _, part := range head {
			b.WriteString(s.hideSpan(part))
		}
	}
	return b.String()
}

// cut divides w after n bytes. It changes w.
func (w word) cut(n int) (head, rest word) {
	for ; n > len(w[0].text); w = w[1:] {
		head, n = append(head, w[0]), n-len(w[0].text)
	}
	head, w[0].text = append(head, span{w[0].text[:n], w[0].origin}), w[0].text[n:]
	return head, w
}

// wholeValues returns the generated values and named secrets in text, under their names in the service's environment.
func (s *service) wholeValues(text string, named []origin) (all []origin) {
	for _, name := range cluster.References(text) {
		if _, known := s.variables[name]; known {
			all = append(all, origin{name: s.envKey(name, cluster.Reference(name)), value: cluster.Reference(name)})
		}
	}
	for _, o := range named {
		if strings.Contains(text, o.value) {
			all = append(all, origin{name: s.envKey(o.name, o.value), value: o.value})
		}
	}
	return all
}

func (s *service) hideSpan(part span) string {
	if part.name == "" || part.text == "" {
		return part.text
	}
	if part.text != part.value { // splitting has cut the value, or removed quotes from it
		s.secretParts++
		part.name = fmt.Sprint(part.name, "_PART_", s.secretParts)
	}
	return cluster.Reference(s.envKey(part.name, part.text))
}

// namedSecrets returns the secrets in text that the service's commands name in the file, the longest first. Literal copies of
// them are hidden too. Stored commands have that form, so another one would restart their services.
func (s *service) namedSecrets(text string) (named []origin) {
	definitions := s.definitions(s.name)
	for _, name := range slices.Sorted(maps.Keys(s.secrets)) {
		if strings.Contains(text, s.secrets[name]) && slices.ContainsFunc(definitions, func(d definition) bool { return d.commandsUse(name) }) {
			named = append(named, origin{name: name, value: s.secrets[name]})
		}
	}
	slices.SortStableFunc(named, func(a, b origin) int { return cmp.Compare(len(b.value), len(a.value)) })
	return named
}

func (d definition) commandsUse(name string) bool {
	return slices.ContainsFunc([]string{"command", "entrypoint", "healthcheck", "x-paas"}, func(key string) bool {
		n := child(d.value, key)
		return n != nil && (mentions(n, "$"+name) || mentions(n, "${"+name))
	})
}
