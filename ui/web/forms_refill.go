package web

import (
	"bytes"
	"iter"
	"net/http"
	"net/url"
	"slices"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"paas/cluster"
	"paas/ui/humanize"
)

// refill restores the submitted values into the fields of a form, except passwords.
func refill(form *html.Node, typed url.Values) {
	taken := map[string]int{} // values used per name, since fields may share a name
	for field := range form.Descendants() {
		if field.Type != html.ElementNode {
			continue
		}
		name, kind := get(field, "name"), get(field, "type")
		values := typed[name]
		if name == "" || kind == "hidden" || kind == "password" || kind == "file" {
			continue
		}
		if kind == "checkbox" || kind == "radio" {
			toggle(field, "checked", slices.Contains(values, get(field, "value")))
			continue
		}
		if taken[name] >= len(values) {
			continue
		}
		value := values[taken[name]]
		switch field.DataAtom {
		case atom.Input:
			set(field, "value", value)
		case atom.Textarea:
			for field.FirstChild != nil {
				field.RemoveChild(field.FirstChild)
			}
			field.AppendChild(&html.Node{Type: html.TextNode, Data: value})
		case atom.Select:
			for o := range elements(field, atom.Option) {
				toggle(o, "selected", optionValue(o) == value)
			}
		default:
			continue
		}
		taken[name]++
	}
}

// refillPage refills the form of a rendered page that r has submitted.
func refillPage(page *bytes.Buffer, r *http.Request, typed url.Values) {
	doc, err := html.Parse(bytes.NewReader(page.Bytes()))
	if err == nil && formIn(doc, r) != nil {
		refill(formIn(doc, r), typed)
		page.Reset()
		_ = html.Render(page, doc) // a buffer takes every write
	}
}

// optionValue returns the value that a form sends for an option.
func optionValue(o *html.Node) string {
	if slices.ContainsFunc(o.Attr, func(a html.Attribute) bool { return a.Key == "value" }) || o.FirstChild == nil {
		return get(o, "value")
	}
	return o.FirstChild.Data
}

// insertError puts an error before a form and focuses its first field, so that the browser scrolls there.
func insertError(form *html.Node, e *cluster.Error) {
	const id = "form-problem"
	note := element(atom.P, "class", "note more lines", "role", "alert", "id", id)
	note.AppendChild(&html.Node{Type: html.TextNode, Data: humanize.Sentence(e) + " "})
	for _, p := range Hint(e.AllFixes()) {
		parent := note
		if p.Address != "" { // in a new tab, so that the form keeps its values
			parent = element(atom.A, "href", p.Address, "target", "_blank")
			note.AppendChild(parent)
		}
		parent.AppendChild(&html.Node{Type: html.TextNode, Data: p.Text})
	}
	form.Parent.InsertBefore(note, form)
	for n := range form.Ancestors() {
		if n.DataAtom == atom.Details {
			set(n, "open", "")
		}
	}
	for field := range form.Descendants() {
		switch field.DataAtom {
		case atom.Input, atom.Textarea, atom.Select, atom.Button:
			if get(field, "type") != "hidden" {
				set(field, "autofocus", "")
				set(field, "aria-describedby", id)
				return
			}
		}
	}
}

// elements yields the descendants of a node that have the given tag.
func elements(below *html.Node, kind atom.Atom) iter.Seq[*html.Node] {
	return func(yield func(*html.Node) bool) {
		for n := range below.Descendants() {
			if n.Type == html.ElementNode && n.DataAtom == kind && !yield(n) {
				return
			}
		}
	}
}

// element creates an element. attributes alternate between names and values.
func element(kind atom.Atom, attributes ...string) *html.Node {
	n := &html.Node{Type: html.ElementNode, DataAtom: kind, Data: kind.String()}
	for i := 0; i < len(attributes); i += 2 {
		set(n, attributes[i], attributes[i+1])
	}
	return n
}

// get returns the value of an attribute; "" if there is none.
func get(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func set(n *html.Node, name, value string) {
	toggle(n, name, false)
	n.Attr = append(n.Attr, html.Attribute{Key: name, Val: value})
}

// toggle sets or removes a boolean attribute.
func toggle(n *html.Node, name string, is bool) {
	n.Attr = slices.DeleteFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name })
	if is {
		n.Attr = append(n.Attr, html.Attribute{Key: name})
	}
}
