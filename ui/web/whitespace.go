package web

import (
	"bytes"
	"html/template"
	"slices"
	"text/template/parse"
)

// removeIndentation removes the line breaks and indentation from all templates of t, so that formatting them does not
// make pages larger. A line break is dropped between two tags or actions, and at the start and the end of an element
// or a block. Elsewhere it becomes a space.
func removeIndentation(t *template.Template) {
	for _, each := range t.Templates() {
		if each.Tree != nil {
			joinBlocks(each.Tree.Root)
		}
	}
}

func joinBlocks(blocks ...*parse.ListNode) {
	for _, block := range blocks {
		if block == nil {
			continue
		}
		for i, node := range block.Nodes {
			switch n := node.(type) {
			case *parse.TextNode:
				lines := bytes.Split(n.Text, []byte("\n"))
				if i == 0 && len(lines[0]) == 0 {
					n.Text = bytes.TrimLeft(n.Text, " \n")
				}
				if last := len(lines) - 1; i == len(block.Nodes)-1 && last > 0 && len(bytes.Trim(lines[last], " ")) == 0 {
					n.Text = bytes.TrimRight(n.Text, " \n")
				}
				n.Text = joinLines(n.Text)
			case *parse.IfNode:
				joinBlocks(n.List, n.ElseList)
			case *parse.RangeNode:
				joinBlocks(n.List, n.ElseList)
			case *parse.WithNode:
				joinBlocks(n.List, n.ElseList)
			}
		}
		block.Nodes = slices.DeleteFunc(block.Nodes, func(node parse.Node) bool {
			text, ok := node.(*parse.TextNode)
			return ok && len(text.Text) == 0
		})
	}
}

// joinLines joins the lines of the text between two actions.
func joinLines(text []byte) (joined []byte) {
	for {
		line, rest, found := bytes.Cut(text, []byte("\n"))
		joined = append(joined, line...)
		if !found {
			return joined
		}
		text = bytes.TrimLeft(rest, " \n")
		afterTag := bytes.HasSuffix(line, []byte(">"))
		lastTag := line[max(0, bytes.LastIndexByte(line, '<')):]
		afterStartTag := afterTag && !bytes.HasPrefix(lastTag, []byte("</"))
		betweenMarkup := (afterTag || len(line) == 0) && (len(text) == 0 || text[0] == '<')
		if !afterStartTag && !betweenMarkup && !bytes.HasPrefix(text, []byte("</")) {
			joined = append(joined, ' ')
		}
	}
}
