package web

import (
	"embed"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster/format"
	"paas/ui/advice"
	"paas/ui/health"
	"paas/ui/humanize"
)

//go:embed pages
var pageFiles embed.FS

// pageLoader returns the templates of a page: its own, the frame, the shared parts and the parts of its feature. It parses
// them at its first call, because each page needs a copy of all shared parts, and most pages are never shown.
type pageLoader func() (*template.Template, error)

func loadPages(files *assets, sources []fs.FS) (map[string]pageLoader, error) {
	const parts = "pages/parts.html"
	shared, err := template.New("shared").Funcs(functions(files)).ParseFS(pageFiles, "pages/frame.html", "pages/shared*.html")
	if err != nil {
		return nil, err
	}
	removeIndentation(shared)
	all := map[string]pageLoader{}
	for _, source := range sources {
		names, err := fs.Glob(source, "pages/*.html")
		if err != nil {
			return nil, err
		}
		var common []string
		if slices.Contains(names, parts) {
			common = append(common, parts)
		}
		for _, file := range names {
			name := strings.TrimSuffix(path.Base(file), ".html")
			if name == "frame" || strings.HasPrefix(name, "shared") || file == parts {
				continue
			}
			if all[name] != nil {
				return nil, fmt.Errorf("two templates are named %s", name)
			}
			all[name] = sync.OnceValues(func() (*template.Template, error) {
				return parsePage(shared, source, slices.Concat(common, []string{file}))
			})
		}
	}
	return all, nil
}

func parsePage(shared *template.Template, source fs.FS, files []string) (*template.Template, error) {
	t, err := shared.Clone()
	if err != nil {
		return nil, err
	}
	if _, err := t.ParseFS(source, files...); err != nil {
		return nil, err
	}
	removeIndentation(t)
	return t, nil
}

// CheckTemplates parses all pages. Otherwise a syntax error shows only when its page is requested.
func (s *Site) CheckTemplates() (err error) {
	for _, load := range s.pages {
		_, failed := load()
		err = errors.Join(err, failed)
	}
	return err
}

// Part returns a template that pages/shared.html defines.
func (s *Site) Part(name string) *template.Template { return s.parts.Lookup(name) }

// functions returns the functions of the templates.
func functions(files *assets) template.FuncMap {
	return template.FuncMap{
		"asset":    func(name string) string { return files.addresses[name] },
		"ago":      func(t time.Time) string { return humanize.Ago(t, time.Now()) },
		"span":     format.Span,
		"grouped":  humanize.Grouped,
		"count":    func(n int64) string { return humanize.Grouped(uint64(max(0, n))) },
		"latency":  format.Latency,
		"until":    func(t time.Time) string { return format.Span(time.Until(t).Round(time.Minute)) },
		"clock":    func(t time.Time) string { return t.UTC().Format("15:04") },
		"iso":      func(t time.Time) string { return t.UTC().Format(time.RFC3339) },
		"bytes":    format.Bytes,
		"site":     func(a *api.AppInfo) (l Link) { l.Name, l.Address = health.Site(a); return l },
		"badge":    humanize.Badge,
		"list":     humanize.List,
		"capital":  humanize.Capital,
		"short":    humanize.ShortCommit,
		"initials": humanize.Initials,

		"duration": func(d time.Duration) string { // for a form, in which "" means the default
			if d == 0 {
				return ""
			}
			return format.Duration(d)
		},
		"value":    func(id, text string) Value { return Value{ID: id, Text: text} },
		"lines":    func(lines []string) string { return strings.Join(lines, "\n") },
		"last":     func(n int, all []api.BackupSpan) []api.BackupSpan { return all[max(0, len(all)-n):] },
		"advice":   advice.Text,
		"hint":     Hint,
		"sentence": humanize.Sentence,
		"join":     func(words []string) string { return strings.Join(words, ", ") },
	}
}
