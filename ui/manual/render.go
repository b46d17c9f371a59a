package manual

import (
	"html/template"
	"path"
	"strings"

	"github.com/russross/blackfriday/v2"

	"paas/docs"
	"paas/ui/web"
)

// article is a rendered page or section, with links to its parts.
type article struct {
	HTML     template.HTML
	Contents []web.Link
	// Page is the page of which the article is a section, or nil.
	Page *web.Link
	// Moved has the sections that are no longer at this URL, by their former anchors.
	Moved map[string]web.Link
}

// scrollable lets the keyboard scroll wide blocks.
var scrollable = strings.NewReplacer("<pre>", `<pre tabindex="0">`, "<table>", `<table tabindex="0">`)

// render converts a page, or a section as if it were one. It must not be given a user's text.
func render(s docs.Section) (a article) {
	const extensions = blackfriday.NoIntraEmphasis | blackfriday.Tables | blackfriday.FencedCode | blackfriday.SpaceHeadings
	renderer := blackfriday.NewHTMLRenderer(blackfriday.HTMLRendererParameters{Flags: blackfriday.SkipHTML})
	var out strings.Builder
	root := blackfriday.New(blackfriday.WithExtensions(extensions)).Parse([]byte(s.Markdown))
	depth := root.FirstChild.Level - 1
	root.Walk(func(n *blackfriday.Node, entering bool) blackfriday.WalkStatus {
		switch target := s.Locate(string(n.Destination)); {
		case strings.HasPrefix(target, "../"): // the binary lacks the rest of the repository, so only the link's text stays
			return blackfriday.GoToNext
		case !entering || strings.Contains(target, ":"):
		case n.Type == blackfriday.Link && !strings.Contains(target, ".md"), n.Type == blackfriday.Image:
			n.Destination = []byte("/manual/files/" + target)
		case n.Type == blackfriday.Link && (depth > 0 || n.Destination[0] != '#'):
			n.Destination = []byte(addressOf(path.Base(target)))
		case n.Type == blackfriday.Code && n.Parent.Type == blackfriday.TableCell:
			n.Literal = []byte(strings.ReplaceAll(string(n.Literal), `\|`, "|"))
		case n.Type == blackfriday.Heading:
			n.Level -= depth
			n.HeadingID = docs.Anchor(textOf(n))
			if n.Level == 2 {
				a.Contents = append(a.Contents, web.Link{Address: "#" + n.HeadingID, Name: textOf(n)})
			}
		}
		return renderer.RenderNode(&out, n, entering)
	})
	a.HTML = template.HTML(scrollable.Replace(out.String()))
	return a
}

func textOf(n *blackfriday.Node) string {
	text := string(n.Literal)
	for child := n.FirstChild; child != nil; child = child.Next {
		text += textOf(child)
	}
	return text
}
