package project

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"paas/api"
	"paas/cluster"
	"paas/project/compose"
)

// maxParallel limits the services that are released at the same time.
const maxParallel = 4

// maxRepeats limits the leader changes during the build of one service.
const maxRepeats = 4

// ServiceError is the failure of one service.
type ServiceError struct {
	Service string
	// Err names the service in its message.
	Err *cluster.Error
}

func (e *ServiceError) Error() string { return e.Err.Error() }
func (e *ServiceError) Unwrap() error { return e.Err }

// Client has the operations that Apply needs. *api.Client is one.
type Client interface {
	PrepareProject(ctx context.Context, in api.Project, report func(api.Progress)) (*api.DeployResult, error)
	ApplyService(ctx context.Context, app cluster.AppName, in api.ApplyService, report func(api.Progress)) (*api.DeployResult, error)
	DestroyApp(ctx context.Context, app, confirm cluster.AppName) error
}

// applier is one call of Apply.
type applier struct {
	client   Client
	file     *compose.Result
	plan     *api.ProjectPlan
	reporter func(name string) func(api.Progress)

	mu       sync.Mutex
	releases map[string]cluster.ReleaseVersion // guarded by mu
}

// Apply carries out the plan of a file, and returns the new release of each service that got one. reporter returns the
// receiver of the progress of a service, or of the project; services run concurrently. A plan without changes is applied
// too, which adopts the apps of an exported file.
func Apply(
	ctx context.Context, c Client, file *compose.Result, plan *api.ProjectPlan, reporter func(name string) func(api.Progress),
) (map[string]cluster.ReleaseVersion, error) {
	a := &applier{client: c, file: file, plan: plan, reporter: reporter, releases: map[string]cluster.ReleaseVersion{}}
	project := file.Project
	project.IfPlan, project.Shown = plan.ID, plan.Shown()
	if hasCycle(project.Services) {
		return a.releases, cluster.Invalid("plan_refused", "the project cannot be applied").Because("its services depend on each other")
	}
	if _, err := c.PrepareProject(ctx, project, reporter(string(project.Name))); err != nil {
		return a.releases, err
	}
	if err := a.releaseAll(ctx); err != nil {
		return a.releases, err
	}
	for _, s := range plan.Services {
		if s.Action != api.ActionDestroy {
			continue
		}
		if err := c.DestroyApp(ctx, s.App, s.App); err != nil {
			return a.releases, err
		}
		reporter(s.Service)(api.Progress{Kind: api.ProgressDone, Text: string(s.App) + " is destroyed; its volumes are kept"})
	}
	return a.releases, nil
}

// hasCycle reports whether releaseAll would wait forever.
func hasCycle(services []api.ProjectService) bool {
	waiting := map[string][]string{}
	for _, s := range services {
		waiting[s.Name] = s.DependsOn
	}
	for before := 0; len(waiting) != before; {
		before = len(waiting)
		maps.DeleteFunc(waiting, func(_ string, needs []string) bool {
			return !slices.ContainsFunc(needs, func(name string) bool { return waiting[name] != nil })
		})
	}
	return len(waiting) > 0
}

// releaseAll releases each service after those that it depends on. After a failure it starts no more, and waits for
// those in progress.
func (a *applier) releaseAll(ctx context.Context) error {
	services := a.file.Project.Services
	done := map[string]chan struct{}{}
	for _, s := range services {
		done[s.Name] = make(chan struct{})
	}
	slots := make(chan struct{}, maxParallel)
	failed, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var all sync.WaitGroup
	for _, s := range services {
		all.Go(func() {
			defer close(done[s.Name])
			for _, name := range s.DependsOn {
				if c, applied := done[name]; applied {
					<-c
				}
			}
			slots <- struct{}{}
			defer func() { <-slots }()
			if failed.Err() != nil {
				return
			}
			err := a.release(ctx, s)
			for i := 0; i < maxRepeats && cluster.HasCode(err, api.CodeBuildContinues) && ctx.Err() == nil; i++ {
				err = a.release(ctx, s)
			}
			if err != nil {
				fail(err)
			}
		})
	}
	all.Wait()
	return context.Cause(failed)
}

func (a *applier) release(ctx context.Context, s api.ProjectService) error {
	plans := a.plan.Services
	i := slices.IndexFunc(plans, func(p api.ServicePlan) bool { return p.Service == s.Name })
	if i < 0 || !plans[i].Pending {
		return nil
	}
	request := api.ApplyService{Project: a.file.Project.Name, Service: s, Skipped: a.file.Project.Skipped,
		Pull: a.file.Project.Pull, MoveData: a.file.Project.MoveData, IfRelease: plans[i].Latest, Separated: plans[i].Separated}
	if request.MoveData {
		request.Shown = a.plan.Shown()
	}
	if plans[i].NeedsSource {
		source, err := openSource(ctx, a.file, s.Name)
		if err != nil {
			return err
		}
		if source != nil {
			defer source.Close()
			request.Source = source
		}
	}
	res, err := a.client.ApplyService(ctx, plans[i].App, request, a.reporter(s.Name))
	a.mu.Lock()
	if err == nil && res != nil && res.Release != 0 {
		a.releases[s.Name] = res.Release
	}
	a.mu.Unlock()
	return OfService(s.Name, err)
}

// openSource returns the build context or the image archive of a service, or nil if the file has neither.
func openSource(ctx context.Context, file *compose.Result, service string) (io.ReadCloser, error) {
	if archive, has := file.Archives[service]; has {
		f, err := archive.Open()
		if err != nil {
			return nil, OfService(service, cluster.Invalid("image_archive", "cannot read its archive").Because("%v", err))
		}
		return f, nil
	}
	upload, builds := file.Contexts[service]
	if !builds {
		return nil, nil
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(upload.Archive(ctx, w)) }()
	return r, nil
}

// OfService returns a *cluster.Error as a *ServiceError, and any other error unchanged.
func OfService(service string, err error) error {
	e, ours := errors.AsType[*cluster.Error](err)
	if !ours {
		return err
	}
	named := *e
	named.Message = "service " + service + ": " + strings.TrimPrefix(e.Message, "service "+service+" ")
	return &ServiceError{Service: service, Err: &named}
}
