package display

import (
	"io"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/term"

	"paas/cluster"
)

// Columns returns the width of the terminal on stdout, or 0 (no limit) if stdout is not a terminal.
func (o *Output) Columns() int {
	if !o.OutTTY {
		return 0
	}
	width, _ := TerminalSize(o.Out)()
	return width
}

const (
	// fullLine is the minimum length of a line of prose that continues on the next line.
	fullLine = 70
	// minProseWidth is the minimum width of a column of prose.
	minProseWidth = 20
)

var (
	escapeRE = cluster.Pattern(`\x1b\[[0-9;]*m`)
	gapRE    = cluster.Pattern(`\S( {2,})\S`)
)

// Visible returns s without colour escape sequences.
func Visible(s string) string { return escapeRE().ReplaceAllString(s, "") }

// FitPage wraps the lines of a page to width and preserves its columns. A width of 0 means no limit.
func FitPage(page string, width int) string {
	if width <= 0 {
		return page
	}
	var out, paragraph []string
	end := func() {
		if len(paragraph) > 0 {
			out = append(out, fitLine(strings.Join(paragraph, " "), width)...)
			paragraph = nil
		}
	}
	last := ""
	for line := range strings.SplitSeq(page, "\n") {
		if len(paragraph) > 0 && continuesOn(last, line) {
			paragraph = append(paragraph, strings.TrimSpace(line))
		} else {
			end()
			paragraph = []string{line}
		}
		last = line
	}
	end()
	return strings.Join(out, "\n")
}

// continuesOn reports whether the prose of line continues on next.
func continuesOn(line, next string) bool {
	a, b := Visible(line), Visible(next)
	return utf8.RuneCountInString(a) >= fullLine && strings.TrimSpace(b) != "" && indent(a) == indent(b) &&
		gaps(a) == nil && gaps(b) == nil
}

func indent(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

// gaps returns the positions of the spaces between columns.
func gaps(line string) [][]int { return gapRE().FindAllStringSubmatchIndex(line, -1) }

// fitLine wraps a line at spaces. Continuation lines are aligned with the last column of prose.
func fitLine(line string, width int) []string {
	plain := Visible(line)
	if utf8.RuneCountInString(plain) <= width {
		return []string{line}
	}
	under := proseColumn(plain)
	column := utf8.RuneCountInString(plain[:under])
	if width-column >= minProseWidth {
		head, rest := splitVisible(line, column)
		return wrapWords(head, strings.Fields(rest), column, width)
	}
	in := indent(plain)
	head, rest := splitVisible(line, column)
	out := wrapWords(strings.Repeat(" ", in), strings.Fields(head), in+4, width)
	return append(out, wrapWords(strings.Repeat(" ", in+4), strings.Fields(rest), in+4, width)...)
}

// proseColumn returns the offset of the last column that has several words, or else of the second column.
func proseColumn(plain string) int {
	all := gaps(plain)
	end := len(plain)
	for i := len(all) - 1; i >= 0; i-- {
		begin := all[i][3]
		if strings.Contains(plain[begin:end], " ") {
			return begin
		}
		end = all[i][2]
	}
	if len(all) > 0 {
		return all[0][3]
	}
	return indent(plain)
}

// splitVisible splits a line after the given number of columns. Escape sequences have no width.
func splitVisible(line string, columns int) (head, rest string) {
	at := 0
	for columns > 0 && at < len(line) {
		if e := escapeRE().FindStringIndex(line[at:]); e != nil && e[0] == 0 {
			at += e[1]
			continue
		}
		_, n := utf8.DecodeRuneInString(line[at:])
		at += n
		columns--
	}
	return line[:at], line[at:]
}

const dryRun = "--dry-run"

// wrapWords appends words to head and wraps them to width. Continuation lines start at column under.
func wrapWords(head string, words []string, under, width int) []string {
	var out []string
	line, used, empty := head, utf8.RuneCountInString(Visible(head)), true
	for i, word := range words {
		n, kept := utf8.RuneCountInString(Visible(word)), 0
		if i+1 < len(words) && strings.HasPrefix(words[i+1], dryRun) { // without it, a copied line would make the change
			kept = 1 + utf8.RuneCountInString(Visible(words[i+1]))
		}
		if !empty && used+1+n+kept > width {
			out = append(out, line)
			line, used, empty = strings.Repeat(" ", under), under, true
		}
		if !empty {
			line, used = line+" ", used+1
		}
		line, used, empty = line+word, used+n, false
	}
	return append(out, strings.TrimRight(line, " "))
}

// FitCommand breaks a command line between its words so that a shell still reads it as one.
func FitCommand(command string, width int) []string {
	const in = 2
	if width <= 0 || in+utf8.RuneCountInString(command) <= width {
		return []string{strings.Repeat(" ", in) + command}
	}
	lines := wrapWords(strings.Repeat(" ", in), shellWords().FindAllString(command, -1), in+4, width-2)
	for i := range lines[:len(lines)-1] {
		lines[i] += ` \`
	}
	return lines
}

// shellWords matches shell words, including their quotes.
var shellWords = cluster.Pattern(`(?:'[^']*'|"[^"]*"|[^\s'"])+`)

// fitColumns shrinks columns until a row fits width, the widest first, and none below its longest word. If that is not
// enough, the widths are kept and the last columns move to further lines. It returns the columns that start lines.
func fitColumns(widths, words []int, width int) (begins []int) {
	narrow := slices.Clone(widths)
	for rowWidth(narrow) > width {
		widest := -1
		for i, w := range narrow {
			if w > words[i] && (widest < 0 || w > narrow[widest]) {
				widest = i
			}
		}
		if widest < 0 {
			return foldColumns(widths, width)
		}
		narrow[widest]--
	}
	copy(widths, narrow)
	return []int{0}
}

// rowWidth returns the width of a row, including the gaps.
func rowWidth(widths []int) int {
	sum := 2 * (len(widths) - 1)
	for _, w := range widths {
		sum += w
	}
	return sum
}

// foldColumns puts as many columns in a line as fit. Further lines are indented by two.
func foldColumns(widths []int, width int) []int {
	begins, used := []int{0}, 0
	for i := range widths {
		widths[i] = min(widths[i], max(width-2, 1))
		if i > 0 && used+widths[i] > width {
			begins, used = append(begins, i), 2
		}
		used += widths[i] + 2
	}
	return begins
}

// fitCell wraps a cell to width, between words if possible.
func fitCell(cell string, width int) []string {
	if utf8.RuneCountInString(cell) <= width {
		return []string{cell}
	}
	var words []string
	for _, word := range strings.Fields(cell) {
		for utf8.RuneCountInString(word) > width {
			head, rest := splitVisible(word, width)
			words, word = append(words, head), rest
		}
		words = append(words, word)
	}
	return wrapWords("", words, 0, width)
}

// TerminalSize asks for the size each time: windows change.
func TerminalSize(w io.Writer) func() (width, height int) {
	return func() (int, int) {
		if f, ok := w.(*os.File); ok {
			if width, height, err := term.GetSize(int(f.Fd())); err == nil && width > 0 && height > 0 {
				return width, height
			}
		}
		return 80, 24
	}
}
