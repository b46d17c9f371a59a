package advice

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"paas/cluster"
)

// Part is a piece of a message. It is a link if it has an Address.
type Part struct{ Text, Address string }

// Of returns a line for each fix that applies in a browser. A command that has no page stays a command. Successive fixes
// that open the same page share a line.
func Of(fixes cluster.Fixes) (all []Part) {
	for _, f := range fixes {
		parts := partsOf(f)
		switch n := len(all); {
		case len(parts) == 3 && parts[2].Address != "" && n >= 3 && slices.Equal(all[n-2:], parts[1:]):
			all[n-3].Text += ", " + f.Text
			continue
		case n > 0 && len(parts) > 0:
			all = append(all, Part{Text: "\n"})
		}
		all = append(all, parts...)
	}
	return all
}

func partsOf(f cluster.Fix) []Part {
	switch {
	case f.Omit && len(f.Flags) == 1 && fields[f.Flags[0].Name] != "":
		return []Part{{Text: f.Before("leave the " + fields[f.Flags[0].Name] + " field empty")}}
	case f.Omit:
		return nil
	case len(f.Flags) > 0:
		return []Part{{Text: withFields(f)}}
	case f.IsExample():
		return []Part{{Text: f.String()}}
	case f.Command != "":
		return withPage(f)
	}
	return []Part{{Text: f.Text}}
}

func withPage(f cluster.Fix) []Part {
	link, ok := pageOf(f.Line())
	switch {
	case !ok:
		return []Part{{Text: f.String()}}
	case f.Details:
		return []Part{{Text: f.Before("see ")}, link}
	}
	return []Part{{Text: f.Text}, {Text: ": open "}, link}
}

// withFields describes the flags of f as the inputs of a form.
func withFields(f cluster.Fix) string {
	var inputs []string
	for _, flag := range f.Flags {
		field := fields[flag.Name]
		example := strings.ContainsFunc(flag.Value, func(r rune) bool { return unicode.IsLower(r) || unicode.IsDigit(r) })
		switch {
		case checkboxes[flag.Name] != "":
			inputs = append(inputs, "select "+checkboxes[flag.Name])
		case field != "" && example:
			inputs = append(inputs, flag.Value+" in the "+field+" field")
		case field != "":
			inputs = append(inputs, "use the "+field+" field")
		case example:
			inputs = append(inputs, flag.Value)
		}
	}
	if len(inputs) == 0 {
		return f.Text
	}
	return f.Text + ": " + strings.Join(inputs, " and ")
}

// nameRE matches the names and IDs that fit into a path. It does not match a placeholder.
var nameRE = cluster.Pattern(`^[a-z0-9][a-zA-Z0-9._-]*$`)

// pageOf returns the link for a command. It has no address if the command lacks a name that the address needs.
func pageOf(line cluster.CommandLine) (link Part, ok bool) {
	p, args := placeOf(line)
	arg := cmp.Or(args...)
	switch {
	case p.address == "/manual":
		return Part{p.name, p.address + "?q=" + url.QueryEscape(strings.Join(args, " "))}, true
	case p.address == "/cluster" && slices.Contains(line.Rest, "--force"): // no page forces the removal of a node
		return Part{"“Cluster” in the manual", "/manual/cluster"}, true
	case strings.Contains(p.address, "APP") && line.App.Validate() != nil,
		strings.Contains(p.address, "ARG") && !nameRE().MatchString(arg):
		return Part{Text: p.name}, true
	}
	return Part{p.name, strings.NewReplacer("APP", string(line.App), "ARG", arg).Replace(p.address)}, p.name != ""
}

// placeOf returns the place of a command with its arguments, or the zero value.
func placeOf(line cluster.CommandLine) (place, []string) {
	index := func(command string) int {
		return slices.IndexFunc(places, func(p place) bool { return slices.Contains(strings.Split(p.commands, ","), command) })
	}
	for n := len(line.Words); n > 0; n-- {
		command := strings.Join(line.Words[:n], " ")
		if i := index(command + " -p"); i >= 0 && line.Project != "" {
			return places[i], []string{string(line.Project)}
		}
		if i := index(command); i >= 0 {
			return places[i], line.Words[n:]
		}
	}
	return place{}, nil
}
