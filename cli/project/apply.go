package project

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/builder/source"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/project/compose"
	"paas/cluster"
)

const (
	// maxParallel limits the services that are released at the same time.
	maxParallel = 4
	// longWait is the time without progress after which apply prints what a service is waiting for.
	longWait = 10 * time.Second
)

// result is the JSON output of paas apply.
type result struct {
	Plan *api.ProjectPlan `json:"plan"`
	// Releases has the new release of each service that got one.
	Releases map[string]cluster.ReleaseVersion `json:"releases"`
}

// applier is one run of paas apply.
type applier struct {
	*command.Invocation
	file *compose.Result

	mu     sync.Mutex
	result result // guarded by mu
}

func apply(ctx context.Context, in *command.Invocation) error {
	file, plan, err := makePlan(ctx, in)
	if err != nil {
		return err
	}
	if !in.Out.JSON {
		printPlan(in.Out, plan)
	}
	if err := refusal(plan); err != nil {
		return err
	}
	if id := in.String("plan"); in.IsSet("plan") && id != plan.ID {
		return cluster.Conflict("plan_stale", "nothing was applied").Because("the plan is now %s, not %.20q", plan.ID, id).
			WithHint("review the new plan: paas plan")
	}
	if plan.Changed() && !in.IsSet("plan") {
		if err := in.Confirm(ctx, "Apply this plan?"); err != nil {
			return err
		}
	}
	a := &applier{Invocation: in, file: file, result: result{plan, map[string]cluster.ReleaseVersion{}}}
	if err := a.run(ctx); ctx.Err() != nil {
		return display.Interrupted("the project is partly applied; rollouts that have started continue", "finish it: "+in.RetryLine())
	} else if err != nil {
		return err
	}
	return in.Print(a.result, a.printResult)
}

// run also prepares a plan without changes, which adopts the apps of an exported file.
func (a *applier) run(ctx context.Context) error {
	project := a.file.Project
	project.IfPlan = a.result.Plan.ID
	if _, err := a.Client.PrepareProject(ctx, project, a.reporter(string(project.Name))); err != nil {
		return err
	}
	if err := a.releaseAll(ctx); err != nil {
		return err
	}
	for _, s := range a.result.Plan.Services {
		if s.Action != api.ActionDestroy {
			continue
		}
		if err := a.Client.DestroyApp(ctx, s.App, s.App); err != nil {
			return err
		}
		a.reporter(s.Service)(api.Progress{Kind: api.ProgressDone, Text: string(s.App) + " is destroyed; its volumes are kept"})
	}
	return nil
}

// releaseAll releases each service after those that it depends on. After a failure it starts no more, and waits for
// those under way.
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
			if err := a.release(ctx, s); err != nil {
				fail(err)
			}
		})
	}
	all.Wait()
	return context.Cause(failed)
}

func (a *applier) release(ctx context.Context, s api.ProjectService) error {
	plans := a.result.Plan.Services
	i := slices.IndexFunc(plans, func(p api.ServicePlan) bool { return p.Service == s.Name })
	if i < 0 || !plans[i].Pending {
		return nil
	}
	request := api.ApplyService{Project: a.file.Project.Name, Service: s, Skipped: a.file.Project.Skipped,
		Pull: a.file.Project.Pull, IfRelease: plans[i].Latest}
	if plans[i].NeedsSource {
		r, w := io.Pipe()
		defer r.Close()
		go func() { w.CloseWithError(source.Archive(ctx, a.file.Contexts[s.Name], w)) }()
		request.Source = r
	}
	var log []string
	report := a.reporter(s.Name)
	res, err := a.Client.ApplyService(ctx, plans[i].App, request, func(p api.Progress) {
		if report(p); p.Kind == api.ProgressFailed {
			log = p.Log
		}
	})
	if e, ours := errors.AsType[*cluster.Error](err); ours {
		named := *e
		named.Message = "service " + s.Name + ": " + strings.TrimPrefix(e.Message, "service "+s.Name+" ")
		return &display.LogError{Err: &named, Log: log}
	}
	if a.mu.Lock(); err == nil && res != nil && res.Release != 0 {
		a.result.Releases[s.Name] = res.Release
	}
	a.mu.Unlock()
	return err
}

// reporter returns a function that prints progress on lines that start with name, because services run in parallel.
func (a *applier) reporter(name string) func(api.Progress) {
	width := len(a.file.Project.Name)
	for _, s := range a.result.Plan.Services {
		width = max(width, len(s.Service))
	}
	printLine := func(text string) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.Out.Notef("%-*s | %s\n", width, name, display.PlainText(text))
	}
	var waiting *time.Timer
	return func(p api.Progress) {
		if waiting != nil {
			waiting.Stop()
		}
		text := p.Text
		switch {
		case p.Kind == api.ProgressInstance && p.Instance != nil:
			text = fmt.Sprintf("  %s on %s: %s", p.Instance.Name, p.Instance.Node, strings.TrimSuffix(p.Instance.Word()+": "+p.Instance.Reason, ": "))
		case p.Kind == api.ProgressFailed:
			text = "failed: " + cmp.Or(p.Error, &cluster.Error{Message: p.Text}).Message
		case p.Kind == api.ProgressWaiting:
			if text != "" {
				waiting = time.AfterFunc(longWait, func() { printLine("  " + strings.ReplaceAll(text, "\n", "; ")) })
			}
			return
		case p.Kind == api.ProgressWarning:
			text = "warning: " + text
		case p.Kind == api.ProgressLine:
			text = "  " + text
		}
		if strings.TrimSpace(text) == "" || p.Kind == api.ProgressDone && p.Result != nil && p.Result.App == "" {
			return
		}
		printLine(text)
	}
}

func (a *applier) printResult(o *display.Output) {
	plan := a.result.Plan
	if !plan.Changed() {
		return
	}
	o.Done("project %s is applied", plan.Project)
	for _, s := range plan.Services {
		if s.URL != "" {
			o.Printf("  %s: %s\n", s.Service, s.URL)
		}
	}
	if name := a.String("template"); name != "" {
		o.Notef("%s", strings.ReplaceAll(firstSteps(name), " "+name+"-", " "+string(plan.Project)+"-"))
	}
}
