package create

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// storedPage shows the Compose file that a project was applied from.
type storedPage struct {
	// Form is nil until the user opens the file. That takes a form, because links are prefetched and the read is audited.
	Form    *projectForm
	Problem string
}

func storedView(v *web.Visit, info *api.ProjectInfo, p storedPage) *web.View {
	return v.ProjectView(info, "stored-file", "Compose file", "/file").With("paas apply --dry-run -p "+string(info.Name), p)
}

func showStored(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, err := v.Project(ctx)
	if err != nil {
		return nil, err
	}
	return storedView(v, info, storedPage{}), nil
}

// readStored returns the stored file of the project in the URL, with the edits of the form if it has any.
func readStored(ctx context.Context, v *web.Visit) (*api.ProjectInfo, *projectForm, error) {
	info, err := v.Project(ctx)
	if err != nil {
		return nil, nil, err
	}
	file, err := v.API.ProjectFile(ctx, info.Name)
	if err != nil {
		return nil, nil, err
	}
	if f := v.Form(); f.Has("compose") {
		file.Compose, file.Env = cluster.Redacted(f.Verbatim("compose")), cluster.Redacted(f.Verbatim("env"))
	}
	return info, &projectForm{Name: string(info.Name), Compose: file.Compose.Reveal(), Env: file.Env.Reveal(), Stored: file}, nil
}

// editStored opens the file. It also takes the form back from the plan.
func editStored(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, p, err := readStored(ctx, v)
	if err != nil {
		return nil, err
	}
	return storedView(v, info, storedPage{Form: p}), nil
}

// rejectEdit shows an error above the edited file, which no URL can show again.
func rejectEdit(v *web.Visit, info *api.ProjectInfo, p *projectForm, err error) error {
	return &web.Rejected{Cause: err, Page: storedView(v, info, storedPage{Form: p, Problem: web.Explain(err)})}
}

func (l *projectLoader) askStored(ctx context.Context, v *web.Visit) (*web.View, error) {
	info, p, err := readStored(ctx, v)
	if err != nil {
		return nil, err
	}
	_, plan, err := l.plan(ctx, v, p)
	if err != nil {
		return nil, rejectEdit(v, info, p, err)
	}
	c := confirmationOf(plan)
	c.Action, c.Again, c.Back = v.UnitPath("/file/apply"), v.UnitPath("/file"), v.UnitPath("")
	c.Fields = map[string]string{"compose": p.Compose, "env": p.Env, "plan": plan.ID}
	return web.Confirm(v.ProjectView(info, "", "Plan", "/file"), c, "paas apply --dry-run -p "+p.Name), nil
}

func (l *projectLoader) applyStored(ctx context.Context, v *web.Visit) (string, error) {
	info, p, err := readStored(ctx, v)
	if err != nil {
		return "", err
	}
	to, err := l.apply(ctx, v, p)
	if err != nil {
		return "", rejectEdit(v, info, p, err)
	}
	return to, nil
}
