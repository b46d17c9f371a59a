package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"paas/api"
	"paas/builder/plain"
	"paas/builder/yamlfile"
	"paas/cluster"
	"paas/cluster/format"
	"paas/project/compose"
	"paas/project/templates"
)

// The limits of the texts that describe a template, in characters, and of their number.
const (
	maxText, maxTag   = 300, 40
	maxTags, maxNotes = 20, 20
)

// Catalog is the content of a commit. It is immutable.
type Catalog struct {
	// Layout is "dokploy", "coolify" or "plain".
	Layout    string
	Templates []api.Template
}

// BuiltIn returns the templates that are part of paas, sorted by name.
func BuiltIn() (all []api.Template) {
	for _, t := range templates.All() {
		status := api.TemplateAccepted
		if t.Tested != "" {
			status = api.TemplateTested
		}
		b := api.Template{Name: t.Name, Description: t.Description, Tested: t.Tested, Status: status,
			Compose: string(t.Compose), Notes: headerComment(string(t.Compose))}
		b.Compared = comparedWith(&b)
		all = append(all, b)
	}
	return all
}

// Read returns the templates. files has the content of x.Paths. It fails only if ctx ends.
func (x *Index) Read(ctx context.Context, name cluster.CatalogName, files map[string][]byte) (*Catalog, error) {
	c := &Catalog{Layout: x.layout}
	for _, e := range x.entries {
		t := api.Template{Name: string(name) + "/" + e.name, Catalog: name, Status: api.TemplateAccepted}
		reason := e.refusal
		if reason == "" {
			reason = x.fill(&t, e, files)
		}
		if reason == "" {
			reason = check(ctx, &t)
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		tidy(&t)
		if reason != "" {
			t.Status, t.Reason, t.Tested = api.TemplateRefused, format.Excerpt(reason, maxText), ""
		} else {
			t.Compared = comparedWith(&t)
			if t.Tested != "" {
				t.Status = api.TemplateTested
			}
		}
		c.Templates = append(c.Templates, t)
	}
	return c, nil
}

// fill sets the files and the description of t. It returns the reason for a refusal, or "".
func (x *Index) fill(t *api.Template, e *entry, files map[string][]byte) (reason string) {
	for _, file := range e.paths {
		text, err := plain.Text(files[file])
		switch base := path.Base(file); {
		case err != nil:
			reason = fmt.Sprintf("%s cannot be read: %v", base, err)
		case isCompose(base):
			t.Compose = text
		case base == settingsFile:
			t.Files = map[string]string{settingsFile: text}
		case base == metaFile:
			reason = cmp.Or(reason, describeDokploy(t, text))
		}
	}
	switch x.layout {
	case layoutCoolify:
		reason = cmp.Or(reason, describeCoolify(t))
	case layoutPlain:
		describePlain(t)
	}
	return reason
}

func describeDokploy(t *api.Template, text string) (reason string) {
	var meta struct {
		Description string
		Tags        []string
		Links       struct{ Docs, Website string }
	}
	if err := json.Unmarshal([]byte(text), &meta); err != nil {
		return fmt.Sprintf("%s is not valid: %v", metaFile, err)
	}
	t.Description, t.Tags, t.Notes = meta.Description, meta.Tags, documentation(cmp.Or(meta.Links.Docs, meta.Links.Website))
	return ""
}

func describeCoolify(t *api.Template) (reason string) {
	header := map[string]string{}
	for _, line := range headerComment(t.Compose) {
		key, value, _ := strings.Cut(line, ":")
		header[key] = strings.Trim(value, ` "`)
	}
	t.Description, t.Notes = header["slogan"], documentation(header["documentation"])
	t.Tags = strings.Split(header["category"]+","+header["tags"], ",")
	if header["ignore"] == "true" {
		return "its catalog has withdrawn it with \"ignore: true\""
	}
	return ""
}

func describePlain(t *api.Template) {
	var file struct {
		About struct{ Description, Tested string } `yaml:"x-paas"`
	}
	_ = yamlfile.Decode(t.Compose, &file) // check reports a malformed file
	t.Description, t.Tested, t.Notes = file.About.Description, file.About.Tested, headerComment(t.Compose)
}

func documentation(url string) []string {
	if url == "" {
		return nil
	}
	return []string{"Documentation: " + url}
}

// headerComment returns the lines of the comment at the top of a file.
func headerComment(text string) (lines []string) {
	for line := range strings.Lines(text) {
		rest, comment := strings.CutPrefix(line, "#")
		if !comment {
			break
		}
		lines = append(lines, strings.TrimSpace(rest))
	}
	return lines
}

// tidy makes the texts that describe t short and safe to print.
func tidy(t *api.Template) {
	clean := func(texts []string, count, length int) (kept []string) {
		for _, text := range texts {
			if text = format.Excerpt(text, length); text != "" && len(kept) < count && !slices.Contains(kept, text) {
				kept = append(kept, text)
			}
		}
		return kept
	}
	t.Description, t.Tested = format.Excerpt(t.Description, maxText), format.Excerpt(t.Tested, maxText)
	t.Tags, t.Notes = clean(t.Tags, maxTags, maxTag), clean(t.Notes, maxNotes, maxText)
}

// Load translates a template without access to the disk or the environment. dotenv has the user's variables.
func Load(ctx context.Context, t *api.Template, o compose.Options, dotenv []byte) (*compose.Result, error) {
	o.DefaultName, o.ExtraFiles = t.BaseName(), t.Files
	o.Name = cmp.Or(o.Name, ProjectName(t))
	r, err := compose.LoadText(ctx, o, []byte(t.Compose), dotenv)
	if err == nil {
		r.SetTemplate(t.Name, FirstSteps(t, r.Project.Name))
	}
	return r, err
}

// ProjectName returns the default name of a project that is installed from t.
func ProjectName(t *api.Template) string {
	return strings.ReplaceAll(strings.ToLower(t.BaseName()), ".", "-")
}

// FirstSteps returns the notes of a template, with the names of a project's apps.
func FirstSteps(t *api.Template, project cluster.ProjectName) (lines []string) {
	for _, line := range t.Notes {
		lines = append(lines, strings.ReplaceAll(line, " "+ProjectName(t)+"-", " "+string(project)+"-"))
	}
	return lines
}

// check translates t with the choices that a user has, and returns the reason for a refusal, or "". A variable that
// the user must set is no reason.
func check(ctx context.Context, t *api.Template) (reason string) {
	defer func() {
		if p := recover(); p != nil { // it would otherwise stop each server that becomes the leader
			reason = fmt.Sprintf("the translation failed: %v", p)
		}
	}()
	file, err := Load(ctx, t, compose.Options{AllowUnset: true, PathsAsVolumes: true}, nil)
	if e, ours := errors.AsType[*cluster.Error](err); ours {
		return strings.TrimSuffix(e.Message+": "+e.Reason, ": ")
	} else if err != nil {
		return err.Error()
	}
	for _, n := range file.Refusals {
		if n.Unset == "" {
			return strings.Join(slices.DeleteFunc([]string{n.Service, n.Key, n.Text}, func(s string) bool { return s == "" }), ": ")
		}
	}
	t.OffersManaged = len(file.Offers) > 0
	return ""
}

// Refusal returns the error for a template that its catalog lists as refused, or nil.
func Refusal(t *api.Template) error {
	if t.Status != api.TemplateRefused {
		return nil
	}
	return cluster.Invalid("template", "template %s is refused", t.Name).Because("%s", t.Reason).
		WithFix("correct it in its repository, or look for another", "paas templates --search WORDS")
}
