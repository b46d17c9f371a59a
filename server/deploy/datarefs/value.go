package datarefs

import (
	"slices"
	"strings"

	"paas/cluster"
)

// Value is the plaintext of a variable or a file, with its references to databases. It is immutable.
type Value struct {
	pieces []piece
	// stored has the attributes that the value keeps when it is encrypted again.
	stored cluster.Secret
}

// piece is literal text if to is zero.
type piece struct {
	text cluster.Redacted
	to   cluster.LinkPart
	// implied marks a reference that is not stored, because it depends on more than the value and its link.
	implied bool
}

// Values maps the names of variables, or the paths of files, to their values.
type Values map[string]Value

// Literal returns a value without references.
func Literal(text cluster.Redacted) Value { return Value{pieces: []piece{{text: text}}} }

// Literals is Literal for each of texts.
func Literals(texts map[string]cluster.Redacted) Values {
	all := make(Values, len(texts))
	for key, text := range texts {
		all[key] = Literal(text)
	}
	return all
}

// Join concatenates values.
func Join(values ...Value) (joined Value) {
	for _, v := range values {
		for _, p := range v.pieces {
			joined.add(p)
		}
	}
	return joined
}

func (v *Value) add(p piece) {
	if p.text != "" || p.to.Part != "" {
		v.pieces = append(v.pieces, p)
	}
}

// decode splits the plaintext of stored at its references.
func decode(text cluster.Redacted, stored cluster.Secret) Value {
	v, end := Value{stored: stored}, 0
	for _, ref := range stored.Links {
		if end <= ref.Start && ref.Start <= ref.End && ref.End <= len(text) {
			v.add(piece{text: text[end:ref.Start]})
			v.add(piece{text: text[ref.Start:ref.End], to: ref.To})
			end = ref.End
		}
	}
	v.add(piece{text: text[end:]})
	return v
}

// references returns the value of cluster.Secret.Links.
func (v Value) references() (all []cluster.LinkReference) {
	start := 0
	for _, p := range v.pieces {
		if p.to.Part != "" && !p.implied && len(all) < cluster.MaxLinkReferences {
			all = append(all, cluster.LinkReference{To: p.to, Start: start, End: start + len(p.text)})
		}
		start += len(p.text)
	}
	return all
}

// Text returns the value with its databases filled in. References to other variables are not expanded.
func (v Value) Text() cluster.Redacted {
	return v.Format(func(_ cluster.LinkPart, text cluster.Redacted) cluster.Redacted { return text })
}

// Format returns the text with the result of replace in place of each reference.
func (v Value) Format(replace func(to cluster.LinkPart, text cluster.Redacted) cluster.Redacted) cluster.Redacted {
	var b strings.Builder
	for _, p := range v.rewrite(func(p *piece) { p.text = replace(p.to, p.text) }).pieces {
		b.WriteString(p.text.Reveal())
	}
	return cluster.Redacted(b.String())
}

// AsTemplate returns the value of key as one in which ${NAME} stands for another variable.
func (v Value) AsTemplate(key string) (_ Value, err error) {
	v.stored.Refers, err = cluster.TemplateReferences(key, v.Text())
	return v, err
}

// String never shows the value.
func (v Value) String() string { return cluster.Redacted("").String() }

// rewrite returns a copy of v in which change has seen each reference.
func (v Value) rewrite(change func(*piece)) Value {
	v.pieces = slices.Clone(v.pieces)
	for i := range v.pieces {
		if v.pieces[i].to.Part != "" {
			change(&v.pieces[i])
		}
	}
	return v
}

// Parts returns what the value refers to, in order.
func (v Value) Parts() (all []cluster.LinkPart) {
	for _, p := range v.pieces {
		if p.to.Part != "" {
			all = append(all, p.to)
		}
	}
	return all
}

// hosts returns the hosts of the links that the value refers to, sorted.
func (v Value) hosts() (all []cluster.Hostname) {
	for _, to := range v.Parts() {
		all = append(all, to.Host)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Uses reports whether the value refers to the link at host.
func (v Value) Uses(host cluster.Hostname) bool {
	return slices.ContainsFunc(v.pieces, func(p piece) bool { return p.to.Part != "" && p.to.Host == host })
}

// has reports whether the value has a part of the link at host, also within a URL.
func (v Value) has(host cluster.Hostname, part cluster.Part) bool {
	return slices.ContainsFunc(v.pieces, func(p piece) bool { return p.to.Host == host && p.to.Part.Includes(part) })
}

// Equal reports whether two values have the same text and the same references.
func (v Value) Equal(other Value) bool {
	return v.Text() == other.Text() && slices.Equal(v.Parts(), other.Parts()) && slices.Equal(v.stored.Refers, other.stored.Refers)
}

// Uses reports whether any value refers to the link at host.
func (all Values) Uses(host cluster.Hostname) bool {
	for _, v := range all {
		if v.Uses(host) {
			return true
		}
	}
	return false
}

// rewrite returns the values that change alters.
func (all Values) rewrite(change func(*piece)) Values {
	changed := Values{}
	for key, v := range all {
		if next := v.rewrite(change); !next.Equal(v) {
			changed[key] = next
		}
	}
	return changed
}
