package compose

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"paas/api"
	"paas/cluster"
)

// LoadTree translates the project o.Name from an unpacked commit in o.Dir. It bounds its memory, and its result depends on
// nothing outside that directory, not even on whether a file exists. So a server can call it with the commit of a user.
// Of o, it also uses Files, Lookup, AllowUnset and Deployed. Only Result.Contexts and Archives name the directory.
func LoadTree(ctx context.Context, o Options) (*Result, error) {
	if err := cluster.ProjectName(o.Name).Validate(); err != nil { // otherwise the files would choose the project
		return nil, err
	}
	for _, name := range o.Files {
		if !filepath.IsLocal(name) {
			return nil, invalid("file %.200q is outside the repository", name).WithHint(treeHint)
		}
	}
	dir := realPath(o.Dir)
	r, err := Load(ctx, Options{Dir: dir, Files: o.Files, Name: o.Name, Lookup: o.Lookup, SecretLookup: o.SecretLookup, AllowUnset: o.AllowUnset,
		Deployed: o.Deployed, confined: true})
	hide := strings.NewReplacer(dir+string(filepath.Separator), "", dir, ".").Replace // errors of the system have absolute paths
	if e, ours := errors.AsType[*cluster.Error](err); ours {
		return nil, cluster.Errorf(e.Kind, e.Code, "%s", hide(e.Message)).Because("%s", hide(e.Reason)).WithFixes(e.AllFixes().Edit(hide)...)
	} else if err != nil {
		return nil, err
	}
	for _, notes := range [][]api.PlanNote{r.Notes, r.Refusals} {
		for i, n := range notes {
			n.Text = hide(n.Text)
			notes[i] = n.WithFixes(n.AllFixes().Edit(hide)...)
		}
	}
	return r, nil
}
