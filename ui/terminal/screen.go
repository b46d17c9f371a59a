package terminal

import (
	"fmt"
	"html"
	"image/color"
	"strings"

	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/vt"
)

// linesOf renders a terminal's screen as lines of HTML. Inline styles are forbidden, so colours are classes: the
// sixteen ANSI colours, and the nearest of them for any other.
func linesOf(screen *vt.Emulator) []string {
	lines, cursor := make([]string, screen.Height()), screen.CursorPosition()
	for y := range lines {
		var b strings.Builder
		open := ""
		for x := 0; x < screen.Width(); {
			text, class, width := " ", "", 1
			if cell := screen.CellAt(x, y); cell != nil {
				if cell.Content != "" {
					text = cell.Content
				}
				class, width = ClassesOf(&cell.Style), max(1, cell.Width)
			}
			if x == cursor.X && y == cursor.Y {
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
		lines[y] = strings.TrimRight(b.String(), " ")
	}
	return lines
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
