package command

import "strings"

// StringSlice returns the values of a flag that may be repeated. One may also stand for several,
// with commas between. Where values have commas of their own, see values.
func (in *Invocation) StringSlice(flag string) []string {
	var all []string
	for _, text := range in.Context.StringSlice(flag) {
		all = append(all, parts(text)...)
	}
	return all
}

// FlagValues reads those of a flag that may be repeated. Only where each part between commas is a
// value by itself do commas part them: "ops=viewer,devs=viewer" is two, "cn=ops,dc=example=viewer" one.
func FlagValues[T any](in *Invocation, flag string, read func(string) (T, error)) ([]T, error) {
	var all []T
	for _, text := range in.Context.StringSlice(flag) {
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
