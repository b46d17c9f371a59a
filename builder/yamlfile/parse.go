package yamlfile

import (
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"

	"paas/cluster"
)

const (
	// MaxValues limits the values of a file, and MaxExpandedBytes their size, after aliases are expanded.
	MaxValues, MaxExpandedBytes = 100_000, 32 << 20
	// MaxDepth limits the nesting of mappings and lists, and maxKeys the keys of one mapping.
	MaxDepth, maxKeys = 32, 2000
	// maxIndicators limits the characters that can begin a value or a comment. Each costs the parser up to 1 KiB.
	maxIndicators = 250_000
	// The decoder writes a message for each pair of equal keys. It has the key and about messageBytes.
	maxDuplicateBytes, messageBytes = 64 << 10, 64
)

var tagDirectiveRE = cluster.Pattern(`%TAG[^\r\n]*`)

// LimitError names the limit that a file exceeds.
type LimitError string

func (e LimitError) Error() string { return string(e) }

// Parse returns the root of each document in text. They are safe to decode. The error is a LimitError or a syntax error.
func Parse(text string) (roots []*yaml.Node, err error) {
	if countIndicators(text) > maxIndicators {
		return nil, LimitError(fmt.Sprintf("it has more than %d commas, colons and other separators of values", maxIndicators))
	}
	if tagBytes(text) > MaxExpandedBytes {
		return nil, LimitError(fmt.Sprintf("its %%TAG directives expand to more than %d MiB", MaxExpandedBytes>>20))
	}
	sizes := Sizes{}
	var total Size
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var n yaml.Node
		if err := decoder.Decode(&n); err == io.EOF {
			return roots, nil
		} else if err != nil {
			return nil, err
		}
		total = total.Add(sizes.Of(&n))
		if err := total.check(); err != nil {
			return nil, err
		}
		roots = append(roots, n.Content...)
	}
}

// Decode stores the first document of text in v, like yaml.Unmarshal.
func Decode(text string, v any) error {
	roots, err := Parse(text)
	if len(roots) == 0 {
		return err
	}
	return roots[0].Decode(v)
}

// countIndicators also counts those within strings, which only the parser can tell apart.
func countIndicators(text string) (n int) {
	for i := range len(text) {
		switch c := text[i]; c {
		case ',', ':', '?', '[', '{':
			n++
		case '-', '#':
			if i == 0 || text[i-1] != c { // a ruler counts once
				n++
			}
		}
	}
	return n
}

// tagBytes bounds the size of the tags in text, each of which gets a copy of the prefix that a directive has declared.
func tagBytes(text string) (bytes int) {
	text = strings.ReplaceAll(text, "\x00", "") // the parser also reads UTF-16
	uses := strings.Count(text, "!")
	for _, directive := range tagDirectiveRE().FindAllString(text, -1) {
		bytes += len(directive) * uses
	}
	return bytes
}

// Size describes a node with its aliases expanded.
type Size struct {
	Values, Bytes int
	// keys is that of the largest mapping.
	depth, keys, duplicateBytes int
}

// Add returns the size of two nodes together.
func (s Size) Add(o Size) Size {
	return Size{s.Values + o.Values, s.Bytes + o.Bytes, max(s.depth, o.depth), max(s.keys, o.keys), s.duplicateBytes + o.duplicateBytes}
}

func (s Size) check() error {
	switch {
	case s.Values > MaxValues || s.Bytes > MaxExpandedBytes:
		return LimitError(fmt.Sprintf("its aliases refer to themselves, or it expands to more than %d values or %d MiB",
			MaxValues, MaxExpandedBytes>>20))
	case s.depth > MaxDepth:
		return LimitError(fmt.Sprintf("it is nested more than %d levels deep", MaxDepth))
	case s.keys > maxKeys:
		return LimitError(fmt.Sprintf("a mapping has more than %d keys", maxKeys))
	case s.duplicateBytes > maxDuplicateBytes:
		return LimitError("its mappings have many duplicate keys")
	}
	return nil
}

// Sizes caches the sizes of nodes.
type Sizes map[*yaml.Node]Size

// Of measures n in linear time. It stops counting at a limit.
func (known Sizes) Of(n *yaml.Node) Size {
	if n.Alias != nil {
		n = n.Alias
	}
	if s, ok := known[n]; ok {
		return s
	}
	known[n] = Size{Values: MaxValues + 1} // a cycle finds this
	s := Size{Values: 1, Bytes: len(n.Value)}
	for _, child := range n.Content {
		if s = s.Add(known.Of(child)); s.check() != nil {
			break
		}
	}
	if n.Kind == yaml.MappingNode {
		s = s.Add(Size{keys: len(n.Content) / 2, duplicateBytes: duplicateBytes(n)})
	}
	if n.Kind == yaml.MappingNode || n.Kind == yaml.SequenceNode {
		s.depth++
	}
	known[n] = s
	return s
}

// duplicateBytes estimates the decoder's messages about the keys of a mapping.
func duplicateBytes(mapping *yaml.Node) (bytes int) {
	seen := map[string]int{}
	for i := 0; i < len(mapping.Content) && bytes <= maxDuplicateBytes; i += 2 {
		key := mapping.Content[i].Value
		bytes += seen[key] * (len(key) + messageBytes)
		seen[key]++
	}
	return bytes
}
