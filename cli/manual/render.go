package manual

import (
	"slices"
	"strings"
	"unicode/utf8"

	"paas/cli/display"
	"paas/cluster"
	"paas/docs"
)

const (
	// maxWidth keeps prose readable on wide terminals and in pipes.
	maxWidth = 100
	// minLastColumn is the narrowest last column of a table. A table that needs more room is shown as a list.
	minLastColumn = 30
)

var (
	linkRE = cluster.Pattern(`!?\[([^\[\]]*)\]\(([^()]*)\)`)
	codeRE = cluster.Pattern("`[^`]*`")
	itemRE = cluster.Pattern(`^(\*|\d+\.) `)
)

// Text formats s for a terminal with the given number of columns; 0 means a pipe. Code blocks are not wrapped, so
// that they can be copied. Only the Markdown that the manual uses is supported.
func Text(s docs.Section, style display.Style, columns int) string {
	r := &renderer{style: style, width: maxWidth, section: s}
	if columns > 0 {
		r.width = min(columns, maxWidth)
	}
	for lines := strings.Split(strings.TrimSpace(s.Markdown), "\n"); len(lines) > 0; {
		lines = lines[r.block(lines):]
	}
	r.links = slices.DeleteFunc(r.links, func(ref string) bool { return ref == s.Ref || strings.HasPrefix(ref, s.Ref+"#") })
	if len(r.links) > 0 {
		r.out.WriteString("\n" + style.Bold("See also") + "\n")
		for _, ref := range r.links {
			r.out.WriteString("    paas help " + ref + "\n")
		}
	}
	return r.out.String()
}

type renderer struct {
	style   display.Style
	width   int
	section docs.Section
	out     strings.Builder
	links   []string // references to other sections, in order of appearance
}

// block writes the block that begins at lines[0], and returns its number of lines.
func (r *renderer) block(lines []string) int {
	line := lines[0]
	until := func(end func(string) bool) int {
		if i := slices.IndexFunc(lines[1:], end); i >= 0 {
			return i + 1
		}
		return len(lines)
	}
	switch {
	case strings.HasPrefix(line, "<!--"):
		return min(2, len(lines)) // with the blank line after it
	case line == "" || strings.HasPrefix(line, "    "):
		r.out.WriteString(line + "\n")
		return 1
	case strings.HasPrefix(line, "```"):
		n := until(func(l string) bool { return strings.HasPrefix(l, "```") })
		for _, code := range lines[1:n] {
			r.out.WriteString(strings.TrimRight("    "+code, " ") + "\n")
		}
		return min(n+1, len(lines))
	case strings.HasPrefix(line, "#"):
		r.wrap("", "", r.style.Bold(strings.TrimLeft(line, "# ")))
		return 1
	case strings.HasPrefix(line, "|"):
		n := until(func(l string) bool { return !strings.HasPrefix(l, "|") })
		r.table(lines[:n])
		return n
	}
	n := until(func(l string) bool { return l == "" || itemRE().MatchString(l) })
	marker := itemRE().FindString(line)
	r.wrap(marker, strings.Repeat(" ", len(marker)), r.inline(strings.Join(lines[:n], " ")[len(marker):]))
	return n
}

// inline replaces links with their text, and removes bold markers. Back quotes stay, to delimit commands.
func (r *renderer) inline(text string) string {
	text = linkRE().ReplaceAllStringFunc(text, func(link string) string {
		m := linkRE().FindStringSubmatch(link)
		label, target := m[1], m[2]
		s, ok := docs.Open(r.section.Locate(target))
		switch {
		case ok && !slices.Contains(r.links, s.Ref):
			r.links = append(r.links, s.Ref)
		case !ok && strings.Contains(target, "://"):
			return label + " (" + target + ")"
		}
		return label
	})
	return strings.ReplaceAll(text, "**", "")
}

// wrap writes text after the prefix first, and continues on lines with the prefix rest. It keeps inline code
// on one line if that fits.
func (r *renderer) wrap(first, rest, text string) {
	const nonBreaking = "\x00"
	text = codeRE().ReplaceAllStringFunc(text, func(code string) string {
		if width(rest+code)+len("().") > r.width { // leave room for punctuation
			return code
		}
		return strings.ReplaceAll(code, " ", nonBreaking)
	})
	line, empty := first, true
	for word := range strings.FieldsSeq(text) {
		word = strings.ReplaceAll(word, nonBreaking, " ")
		if !empty && width(line)+1+width(word) > r.width {
			r.out.WriteString(line + "\n")
			line, empty = rest, true
		}
		if !empty {
			line += " "
		}
		line, empty = line+word, false
	}
	r.out.WriteString(strings.TrimRight(line, " ") + "\n")
}

func width(text string) int { return utf8.RuneCountInString(display.Visible(text)) }

// table aligns the columns and wraps the last one.
func (r *renderer) table(lines []string) {
	var rows [][]string
	for _, line := range slices.Delete(slices.Clone(lines), 1, min(2, len(lines))) {
		rows = append(rows, r.cells(line))
	}
	widths, indent := make([]int, len(rows[0])-1), 2
	for c := range widths {
		for _, row := range rows {
			widths[c] = max(widths[c], width(row[c])+2)
		}
		indent += widths[c]
	}
	if r.width-indent < minLastColumn {
		r.records(rows[0], rows[1:])
		return
	}
	for _, row := range rows {
		first := "  "
		for c, w := range widths {
			first += row[c] + strings.Repeat(" ", w-width(row[c]))
		}
		r.wrap(first, strings.Repeat(" ", indent), row[len(widths)])
	}
}

func (r *renderer) cells(line string) []string {
	const escapedPipe = "\x00"
	line = strings.ReplaceAll(strings.TrimSpace(line), `\|`, escapedPipe)
	cells := strings.Split(strings.TrimSuffix(line[1:], "|"), "|")
	for i, cell := range cells {
		cells[i] = r.inline(strings.ReplaceAll(strings.TrimSpace(cell), escapedPipe, "|"))
		if strings.Count(cell, "`") == 2 && strings.HasPrefix(cells[i], "`") && strings.HasSuffix(cells[i], "`") {
			cells[i] = strings.Trim(cells[i], "`")
		}
	}
	return cells
}

// records writes each row as its first cell, followed by the other cells on lines of their own.
func (r *renderer) records(head []string, rows [][]string) {
	for _, row := range rows {
		r.wrap("  ", "  ", r.style.Bold(row[0]))
		for c := 1; c < len(head); c++ {
			switch {
			case len(head) == 2:
				r.wrap("      ", "      ", row[c])
			case row[c] != "":
				r.wrap("      ", "        ", head[c]+": "+row[c])
			}
		}
	}
}
