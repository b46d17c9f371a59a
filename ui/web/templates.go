package web

import (
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster/format"
	"paas/ui/advice"
	"paas/ui/health"
	"paas/ui/humanize"
)

//go:embed pages
var pageFiles embed.FS

// loadPages parses each page together with the frame, the shared parts and the parts of its own feature.
func loadPages(files *assets, sources []fs.FS) (map[string]*template.Template, error) {
	const parts = "pages/parts.html"
	shared, err := template.New("shared").Funcs(functions(files)).ParseFS(pageFiles, "pages/frame.html", "pages/shared*.html")
	if err != nil {
		return nil, err
	}
	removeIndentation(shared)
	all := map[string]*template.Template{}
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
			t, err := shared.Clone()
			if err != nil {
				return nil, err
			}
			if all[name], err = t.ParseFS(source, append(common, file)...); err != nil {
				return nil, err
			}
			removeIndentation(t)
		}
	}
	return all, nil
}

// Part returns a template that pages/shared.html defines.
func (s *Site) Part(name string) *template.Template { return s.pages["problem"].Lookup(name) }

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
