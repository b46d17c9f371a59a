package dump

import (
	"slices"
	"strings"
)

// statement is the text of a statement, or its start, with its tokens: words, quoted strings and names, and other
// characters.
type statement struct {
	text   []byte
	tokens []span
	line   int
	whole  bool // text has all of it
}

type span struct{ from, to int }

// token returns the text of token i, or "" if there is none.
func (st *statement) token(i int) string {
	if i < 0 || i >= len(st.tokens) {
		return ""
	}
	return string(st.text[st.tokens[i].from:st.tokens[i].to])
}

// name is token without quotes.
func (st *statement) name(i int) string { return strings.Trim(st.token(i), "\"`'") }

// is reports whether the tokens from i on are these words, in any case. "A|B" stands for either.
func (st *statement) is(i int, words ...string) bool {
	for n, choices := range words {
		token, found := st.token(i+n), false
		for word := range strings.SplitSeq(choices, "|") {
			found = found || strings.EqualFold(token, word)
		}
		if !found {
			return false
		}
	}
	return true
}

func (st *statement) starts(words ...string) bool { return st.is(0, words...) }

// find returns where words first appear outside parentheses, and not as a part of a qualified name; -1 if nowhere.
func (st *statement) find(words ...string) int {
	depth := 0
	for i, t := range st.tokens {
		switch st.text[t.from] {
		case '(':
			depth++
		case ')':
			depth--
		}
		if depth == 0 && st.is(i, words...) && !st.is(i-1, ".") {
			return i
		}
	}
	return -1
}

// cut removes the tokens from first to last, and keeps the line breaks between them. The statement has no tokens after
// the first afterwards.
func (st *statement) cut(first, last int) {
	from, to := st.tokens[first].from, st.tokens[last].to
	breaks := slices.DeleteFunc(slices.Clone(st.text[from:to]), func(c byte) bool { return c != '\n' })
	st.text, st.tokens = slices.Replace(st.text, from, to, breaks...), st.tokens[:first]
}
