package project

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/project/compose"
)

// ApplyInTask is like Apply, but uploads all sources first, so that the servers can finish without the client. It falls
// back to Apply for older servers and very large projects.
func ApplyInTask(
	ctx context.Context, c *api.Client, file *compose.Result, plan *api.ProjectPlan, reporter func(name string) func(api.Progress),
) (map[string]cluster.ReleaseVersion, error) {
	project := file.Project
	project.IfPlan, project.Shown = plan.ID, plan.Shown()
	singly := func(why string) (map[string]cluster.ReleaseVersion, error) {
		reporter(string(project.Name))(api.Progress{Kind: api.ProgressWarning, Text: "stay connected until the apply ends, because " + why})
		return Apply(ctx, c, file, plan, reporter)
	}
	if archiveBytes(file, plan) > api.MaxTaskUploadBytes {
		return singly("its images have more than " + format.Bytes(api.MaxTaskUploadBytes))
	}
	releases, receivers, failed := map[string]cluster.ReleaseVersion{}, map[string]func(api.Progress){}, ""
	_, err := c.ApplyProject(ctx, project, sourcesOf(ctx, file, plan), func(p api.Progress) {
		pending := slices.ContainsFunc(plan.Services, func(s api.ServicePlan) bool { return s.Service == p.Service && s.Pending })
		switch {
		case p.Service == "" && (p.Kind == api.ProgressDone || p.Kind == api.ProgressFailed):
			return
		case p.Kind == api.ProgressFailed && p.Error != nil && p.Error.Kind != cluster.KindUnavailable:
			failed = cmp.Or(failed, p.Service)
		case p.Kind == api.ProgressDone && pending && p.Result != nil && p.Result.Release != 0:
			releases[p.Service] = p.Result.Release
		}
		name := cmp.Or(p.Service, string(project.Name))
		if receivers[name] == nil {
			receivers[name] = reporter(name)
		}
		receivers[name](p)
	})
	switch e, ours := errors.AsType[*cluster.Error](err); {
	case !ours:
	case e.Code == "route" || e.Code == "method":
		return Apply(ctx, c, file, plan, reporter)
	case e.Code == api.CodeApplySingly:
		return singly(e.Reason)
	case failed != "":
		err = &ServiceError{Service: failed, Err: e}
	}
	return releases, err
}

func archiveBytes(file *compose.Result, plan *api.ProjectPlan) (total int64) {
	for _, s := range plan.Services {
		if info, err := os.Stat(file.Archives[s.Service].Path); err == nil && s.NeedsSource {
			total += info.Size()
		}
	}
	return total
}

// sourcesOf returns the sources that a plan needs.
func sourcesOf(ctx context.Context, file *compose.Result, plan *api.ProjectPlan) api.Uploads {
	return func(yield func(api.Upload, error) bool) {
		for _, s := range plan.Services {
			if !s.Pending || !s.NeedsSource {
				continue
			}
			source, err := openSource(ctx, file, s.Service)
			if err != nil {
				yield(api.Upload{}, err)
				return
			}
			if source == nil {
				continue
			}
			more := yield(api.Upload{Name: s.Service, Content: source}, nil)
			_ = source.Close() // it was only read
			if !more {
				return
			}
		}
	}
}
