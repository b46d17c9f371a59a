package docs

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// Match is a section that contains all words of a query.
type Match struct {
	Section
	// InHeading reports whether the heading alone contains them.
	InHeading bool
	score     int
}

// Weights of a query's word by where it occurs. Repetitions in the text count up to maxRepeats.
const (
	headingWeight = 10
	pageWeight    = 3
	maxRepeats    = 4
)

// unsearched are pages whose words would bury the guides. "paas help" finds commands and codes by name.
var unsearched = []string{"architecture.md", "benchmarks.md", "commands.md", "error-codes.md"}

// fillers are ignored in a query.
var fillers = []string{"a", "add", "an", "and", "configure", "do", "enable", "how", "i", "my", "the", "to", "use"}

// Search returns the sections that contain all words of query, best first. It ignores case, punctuation and common
// endings, and a word also matches longer ones: "protect" finds "protection".
func Search(query string) []Match {
	var stems []string
	for _, word := range words(query) {
		if !slices.Contains(fillers, word) {
			stems = append(stems, stem(word))
		}
	}
	if len(stems) == 0 {
		return nil
	}
	var found []Match
	for _, file := range files() {
		all := sections(file)
		for _, s := range all {
			if m, ok := match(stems, all[0].Title, s); ok && !slices.Contains(unsearched, all[0].Ref) {
				found = append(found, m)
			}
		}
	}
	slices.SortStableFunc(found, func(a, b Match) int { return cmp.Or(b.score-a.score, len(a.Title)-len(b.Title)) })
	return found
}

// match scores a section's heading and its text up to the first subsection.
func match(stems []string, pageTitle string, s Section) (Match, bool) {
	_, text, _ := strings.Cut(s.Markdown, "\n")
	text, _, _ = strings.Cut(text, "\n##")
	heading, page, body := words(s.Title), words(pageTitle), words(withoutLinkTargets(text))
	m := Match{Section: s, InHeading: true}
	for _, stem := range stems {
		inHeading := min(1, count(heading, stem))
		score := headingWeight*inHeading + pageWeight*min(1, count(page, stem)) + min(maxRepeats, count(body, stem))
		if score == 0 {
			return Match{}, false
		}
		m.score, m.InHeading = m.score+score, m.InHeading && inHeading > 0
	}
	return m, true
}

// withoutLinkTargets removes the URLs of Markdown links.
func withoutLinkTargets(text string) string {
	parts := strings.Split(text, "](")
	for i := 1; i < len(parts); i++ {
		_, parts[i], _ = strings.Cut(parts[i], ")")
	}
	return strings.Join(parts, "")
}

// words splits text into lower-case words. "roll back" is joined, because the noun is one word.
func words(text string) []string {
	text = strings.ReplaceAll(strings.ToLower(text), "roll back", "rollback")
	return strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// minStem is the length from which a stem matches as a prefix, so that "ci" does not find "circuit".
const minStem = 4

func stem(word string) string {
	for _, ending := range []string{"ing", "ed", "es", "e", "s"} {
		if rest, ok := strings.CutSuffix(word, ending); ok && len(rest) >= minStem {
			return rest
		}
	}
	if len(word) == minStem {
		return strings.TrimSuffix(word, "s")
	}
	return word
}

func count(words []string, stem string) (n int) {
	for _, w := range words {
		if w == stem || w == stem+"s" || len(stem) >= minStem && strings.HasPrefix(w, stem) {
			n++
		}
	}
	return n
}
