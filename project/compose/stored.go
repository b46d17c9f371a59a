package compose

import (
	"context"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

// envQuoter escapes a value for a place between double quotes in an env file.
var envQuoter = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`, "\n", `\n`, "\r", `\r`)

// storedFile returns what LoadStored needs to repeat a translation of Content. It returns nil if the project has other
// files, or if a server is too old to store it.
func (l *loader) storedFile() *api.ProjectFile {
	if l.Content == nil || len(l.Files) > 0 || !l.supports(cluster.ComposeStoredFile) {
		return nil
	}
	f := &api.ProjectFile{Compose: cluster.Redacted(l.Content), Env: cluster.Redacted(l.dotenv), Domains: l.WebDomains,
		Profiles: l.Profiles, Skip: l.Skip, AllowUnset: l.AllowUnset, PathsAsVolumes: l.PathsAsVolumes}
	for name, text := range l.ExtraFiles {
		if f.Extra == nil {
			f.Extra = map[string]cluster.Redacted{}
		}
		f.Extra[name] = cluster.Redacted(text)
	}
	if !l.isolated {
		var env strings.Builder
		for _, name := range slices.Sorted(maps.Keys(l.given)) {
			env.WriteString(name + `="` + envQuoter.Replace(l.tracer.reveal(l.given[name])) + "\"\n")
		}
		f.Env = cluster.Redacted(env.String())
	}
	return f
}

// LoadStored translates the stored file of the project o.Name, which the user may have edited, as LoadText does.
func LoadStored(ctx context.Context, o Options, f api.ProjectFile) (*Result, error) {
	o.WebDomains, o.Profiles, o.Skip, o.AllowUnset, o.PathsAsVolumes = f.Domains, f.Profiles, f.Skip, f.AllowUnset, f.PathsAsVolumes
	o.ExtraFiles = map[string]string{}
	for name, text := range f.Extra {
		o.ExtraFiles[name] = text.Reveal()
	}
	r, err := LoadText(ctx, o, []byte(f.Compose.Reveal()), []byte(f.Env.Reveal()))
	if err == nil {
		r.SetTemplate(f.Template, f.Notes)
	}
	return r, err
}

// SetTemplate records the template that the project's file began as, and its notes on signing in.
func (r *Result) SetTemplate(name string, notes []string) {
	if f := r.Project.File; f != nil {
		f.Template, f.Notes = name, notes
	}
}
