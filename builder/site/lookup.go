package site

import (
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
)

// fileName returns the file that a URL path names. ok is false for hidden files.
func fileName(urlPath string) (string, bool) {
	name := strings.TrimPrefix(path.Clean("/"+urlPath), "/")
	if name == "" {
		return ".", true
	}
	for part := range strings.SplitSeq(name, "/") {
		if strings.HasPrefix(part, ".") && part != ".well-known" {
			return "", false
		}
	}
	return name, fs.ValidPath(name) && !strings.ContainsRune(name, 0)
}

// logWithheld logs why an existing file is withheld, once per file.
func (h *staticHandler) logWithheld(name string) {
	if info, err := fs.Stat(h.fsys, name); err != nil || !info.Mode().IsRegular() || !withheld(name) {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.logged[name] {
		h.logged[name] = true
		h.logger.Info("refusing to serve a script or server configuration file", "file", name)
	}
}

// find returns the file for a URL path, or "". A path may name a file, a folder with an index page, or a page without
// its .html. If the file's relative links would break at this path, moved is the relative URL to redirect to.
func (h *staticHandler) find(urlPath string) (name, moved string) {
	name, ok := fileName(urlPath)
	if !ok {
		return "", ""
	}
	slash := strings.HasSuffix(urlPath, "/")
	info, err := fs.Stat(h.fsys, name)
	if err == nil && info.IsDir() {
		page := h.index(name)
		switch {
		case page != "" && !slash && name != ".":
			return page, "./" + url.PathEscape(path.Base(name)) + "/"
		case page != "" || name == ".":
			return page, ""
		}
	} else if withheld(name) {
		h.logWithheld(name)
		return "", ""
	} else if !slash && (err == nil && info.Mode().IsRegular() || h.compressedOnly(name)) {
		return name, ""
	}
	page := name + pageEnding
	if withheld(page) || !h.isFile(page) {
		return "", ""
	}
	if slash {
		return page, "../" + url.PathEscape(path.Base(name))
	}
	return page, ""
}

// pageEnding may be omitted from URLs.
const pageEnding = ".html"

func (h *staticHandler) isFile(name string) bool {
	info, err := fs.Stat(h.fsys, name)
	return err == nil && info.Mode().IsRegular()
}

// compressedOnly reports whether a file exists only in compressed form.
func (h *staticHandler) compressedOnly(name string) bool {
	return slices.ContainsFunc(encodings, func(e encoding) bool { return h.isFile(name + e.suffix) })
}

// index returns a folder's index page in its actual spelling, or "".
func (h *staticHandler) index(dir string) string {
	if name := path.Join(dir, "index.html"); h.isFile(name) {
		return name
	}
	entries, err := fs.ReadDir(h.fsys, dir)
	if err != nil {
		return ""
	}
	for _, want := range []string{"index.html", "index.htm"} {
		for _, e := range entries {
			if strings.EqualFold(e.Name(), want) {
				return path.Join(dir, e.Name())
			}
		}
	}
	return ""
}

const missingName = "404.html"

// missingPage returns the 404.html of the deepest folder on a path that has one; "" if none has.
func (h *staticHandler) missingPage(urlPath string) string {
	page := ""
	if h.isFile(missingName) {
		page = missingName
	}
	name, ok := fileName(urlPath)
	if !ok {
		return page
	}
	for i := 0; i < len(name); i++ {
		if name[i] != '/' && i < len(name)-1 {
			continue
		}
		dir := strings.TrimSuffix(name[:i+1], "/")
		if info, err := fs.Stat(h.fsys, dir); err != nil || !info.IsDir() {
			break
		}
		if own := path.Join(dir, missingName); h.isFile(own) {
			page = own
		}
	}
	return page
}

// isRoute reports whether an unknown path may be a client-side route. A path that looks like a file, such as
// /users/jane.doe, is one only if the browser asks for a page: a page in place of a script would hide that the file is
// missing. Paths in .well-known are requested by other programs.
func isRoute(w http.ResponseWriter, r *http.Request) bool {
	name, ok := fileName(r.URL.Path)
	switch {
	case !ok || strings.HasPrefix(name, ".well-known"):
		return false
	case path.Ext(name) == "":
		return !withheld(name)
	}
	w.Header().Add("Vary", "Accept")
	return strings.Contains(r.Header.Get("Accept"), "text/html")
}
