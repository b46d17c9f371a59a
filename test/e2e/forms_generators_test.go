//go:build e2e && generators

package e2e

import (
	"bytes"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

// formClient uses the pages of one app as a browser without JavaScript does.
type formClient struct {
	t      testing.TB
	origin string
	client *http.Client
}

// htmlForm is a form as a page has delivered it.
type htmlForm struct {
	action string // a path
	fields map[string]string
}

func newFormClient(h *host, origin string) *formClient {
	jar, _ := cookiejar.New(nil) // it returns no error
	return &formClient{h.t, origin, &http.Client{Transport: h.client.Transport, Timeout: h.client.Timeout, Jar: jar}}
}

// send follows redirects, requires the status 200, and returns the body.
func (c *formClient) send(method, path string, header http.Header, body io.Reader) string {
	c.t.Helper()
	request, err := http.NewRequestWithContext(c.t.Context(), method, c.origin+path, body)
	if err != nil {
		c.t.Fatal(err)
	}
	maps.Copy(request.Header, header)
	response, err := c.client.Do(request)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		c.t.Fatalf("%s %s: %s, %v\n%.2000s", method, path, response.Status, err, text)
	}
	return string(text)
}

func (c *formClient) get(path string) string {
	c.t.Helper()
	return c.send(http.MethodGet, path, nil, nil)
}

func (c *formClient) parse(path string) *html.Node {
	c.t.Helper()
	page, err := html.Parse(strings.NewReader(c.get(path)))
	if err != nil {
		c.t.Fatal(err)
	}
	return page
}

// openForm returns the form of a page that has the field.
func (c *formClient) openForm(path, field string) htmlForm {
	c.t.Helper()
	for _, element := range htmlElements(c.parse(path), "form") {
		form := htmlForm{action: htmlAttribute(element, "action"), fields: map[string]string{}}
		if form.action == "" {
			form.action = path
		}
		for _, input := range htmlElements(element, "input") {
			if name := htmlAttribute(input, "name"); name != "" && htmlAttribute(input, "type") != "submit" {
				form.fields[name] = htmlAttribute(input, "value")
			}
		}
		if _, found := form.fields[field]; found {
			return form
		}
	}
	c.t.Fatalf("%s has no form with the field %s", path, field)
	return htmlForm{}
}

// submit enters the values and sends the form.
func (c *formClient) submit(form htmlForm, values map[string]string) {
	c.t.Helper()
	maps.Copy(form.fields, values)
	var body bytes.Buffer
	parts := multipart.NewWriter(&body)
	for name, value := range form.fields {
		if err := parts.WriteField(name, value); err != nil {
			c.t.Fatal(err)
		}
	}
	if err := parts.Close(); err != nil {
		c.t.Fatal(err)
	}
	c.send(http.MethodPost, form.action, http.Header{"Content-Type": {parts.FormDataContentType()}, "Origin": {c.origin}}, &body)
}

// requireAssets requests the style sheets and scripts of a page, which must have some.
func (c *formClient) requireAssets(path string) {
	c.t.Helper()
	page, found := c.parse(path), 0
	for _, element := range append(htmlElements(page, "link"), htmlElements(page, "script")...) {
		asset := htmlAttribute(element, "href") + htmlAttribute(element, "src")
		if strings.HasSuffix(asset, ".css") || strings.HasSuffix(asset, ".js") {
			c.get(asset)
			found++
		}
	}
	if found == 0 {
		c.t.Errorf("%s names no style sheet or script", path)
	}
}

func htmlElements(parent *html.Node, tag string) (elements []*html.Node) {
	for node := range parent.Descendants() {
		if node.Type == html.ElementNode && node.Data == tag {
			elements = append(elements, node)
		}
	}
	return elements
}

func htmlAttribute(element *html.Node, name string) string {
	for _, attribute := range element.Attr {
		if attribute.Key == name {
			return attribute.Val
		}
	}
	return ""
}
