package terminal

import (
	"fmt"
	"html"
	"image/color"
	"strings"

	"charm.land/cvt"
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"
)

// linesOf renders a terminal's screen as lines of HTML. Inline styles are forbidden, so colours are classes: the
// sixteen ANSI colours, and the nearest of them for any other.
func linesOf(screen *cvt.Emulator) []string {
	lines, cursor := make([]string, screen.Height()), screen.CursorPosition()
	for y := range lines {
		column := noCursor
		if y == cursor.Y {
			column = cursor.X
		}
		lines[y] = lineOf(screen.Width(), column, func(x int) *uv.Cell { return screen.CellAt(x, y) })
	}
	return lines
}

// takeScrollback renders the lines that have left the screen since the last call. The browser keeps them.
func takeScrollback(screen *cvt.Emulator) (lines []string) {
	for _, line := range screen.Scrollback().Lines() {
		lines = append(lines, lineOf(len(line), noCursor, line.At))
	}
	screen.ClearScrollback()
	return lines
}

// resize changes the size of a screen. The emulator cuts off the last rows, so the cursor's row is scrolled up first.
func resize(screen *cvt.Emulator, columns, rows int) {
	if over := screen.CursorPosition().Y + 1 - rows; over > 0 && !screen.IsAltScreen() {
		_, _ = screen.WriteString(ansi.ScrollUp(over)) // fails only after the shell has exited
	}
	screen.Resize(columns, rows)
}

const noCursor = -1

// lineOf renders a row. cursor is a column, or noCursor.
func lineOf(columns, cursor int, cellAt func(x int) *uv.Cell) string {
	var b strings.Builder
	open := ""
	for x := 0; x < columns; {
		text, class, width := " ", "", 1
		if cell := cellAt(x); cell != nil {
			if cell.Content != "" {
				text = cell.Content
			}
			class, width = ClassesOf(&cell.Style), max(1, cell.Width)
		}
		if x == cursor {
			class = "cur"
		}
		if class != open {
			closeSpan(&b, open)
			if class != "" {
				fmt.Fprintf(&b, `<span class="%s">`, class)
			}
			open = class
		}
		b.WriteString(html.EscapeString(text))
		x += width
	}
	closeSpan(&b, open)
	return strings.TrimRight(b.String(), " ")
}

func closeSpan(b *strings.Builder, open string) {
	if open != "" {
		b.WriteString("</span>")
	}
}

// ClassesOf returns the CSS classes of an ANSI style.
func ClassesOf(s *uv.Style) string {
	fg, bg := colorOf(s.Fg), colorOf(s.Bg)
	if s.Attrs&uv.AttrReverse != 0 {
		if fg, bg = bg, fg; fg < 0 && bg < 0 {
			return "inv"
		}
	}
	var all []string
	if fg >= 0 {
		all = append(all, fmt.Sprintf("f%d", fg))
	}
	if bg >= 0 {
		all = append(all, fmt.Sprintf("b%d", bg))
	}
	if s.Attrs&uv.AttrBold != 0 {
		all = append(all, "bold")
	}
	return strings.Join(all, " ")
}

// colorOf returns the index of the nearest ANSI colour, or -1 for none.
func colorOf(c color.Color) int {
	switch c := c.(type) {
	case nil:
		return -1
	case ansi.BasicColor:
		return int(c)
	case ansi.IndexedColor:
		if c < 16 {
			return int(c)
		}
	}
	r, g, b, _ := c.RGBA()
	best, nearest := 0, uint64(1)<<62
	for i := range 16 {
		x, y, z, _ := ansi.BasicColor(i).RGBA()
		if d := square(r, x) + square(g, y) + square(b, z); d < nearest {
			best, nearest = i, d
		}
	}
	return best
}

func square(a, b uint32) uint64 {
	d := int64(a) - int64(b)
	return uint64(d * d)
}
