package command

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// StringSlice returns the values of a repeatable flag, each split at commas. Use FlagValues for values that may contain
// commas.
func (in *Invocation) StringSlice(flag string) []string {
	var all []string
	for _, text := range in.flagTexts(flag) {
		all = append(all, parts(text)...)
	}
	return all
}

// FlagValues parses the values of a repeatable flag. It splits at commas only if every part is a valid value:
// "ops=viewer,devs=viewer" is two values, "cn=ops,dc=example=viewer" is one.
func FlagValues[T any](in *Invocation, flag string, read func(string) (T, error)) ([]T, error) {
	var all []T
	for _, text := range in.flagTexts(flag) {
		some, err := readAll(parts(text), read)
		if err != nil {
			some, err = readAll([]string{text}, read)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

// flagTexts returns the values of a repeatable flag. Those on the command line are read from there, because urfave/cli
// replaces invalid UTF-8 in a flag that has an alias.
func (in *Invocation) flagTexts(flag string) []string {
	var texts []string
	for _, word := range in.line.Flags {
		if text, ok := strings.CutPrefix(word, "--"+flag+"="); ok {
			texts = append(texts, strings.TrimSpace(text))
		}
	}
	if texts == nil { // the environment or a default may have some
		return in.Context.StringSlice(flag)
	}
	return texts
}

func readAll[T any](texts []string, read func(string) (T, error)) ([]T, error) {
	var all []T
	for _, text := range texts {
		value, err := read(text)
		if err != nil {
			return nil, err
		}
		all = append(all, value)
	}
	return all, nil
}

// parts splits a text at its commas and removes the spaces around each part.
func parts(text string) []string {
	all := strings.Split(text, ",")
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

// overridden returns the flags that take one value and were given different ones.
func (a ParsedLine) overridden() []string {
	var names []string
	table, last := FlagTable(a.Verb.AllFlags()), map[string]string{}
	for _, flag := range a.Flags {
		name, value, _ := strings.Cut(flag, "=")
		switch table[strings.TrimPrefix(name, "--")].(type) {
		case *cli.StringFlag, *cli.IntFlag, *cli.Int64Flag, *cli.Float64Flag, *cli.DurationFlag:
			if old, ok := last[name]; ok && old != value && !slices.Contains(names, name) {
				names = append(names, name)
			}
			last[name] = value
		}
	}
	return names
}
