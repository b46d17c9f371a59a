package environments

import (
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

func (m *Manager) operations() []control.Operation {
	return []control.Operation{{
		Name: "clone",
		Describe: func(s control.Step) string {
			return fmt.Sprintf("clone project %s as %s", s.Clone.From, s.Clone.Environment)
		},
		Locks:   func(st *cluster.State, s control.Step) []cluster.TaskLock { return st.ProjectLocks(targetOf(st, s)) },
		Run:     m.cloneInTask,
		Cancel:  cancelClone,
		CleanUp: m.removeCancelledClone,
	}, {
		Name: "promote_project",
		Describe: func(s control.Step) string {
			return fmt.Sprintf("promote project %s to %s", s.PromoteProject.From, s.PromoteProject.To)
		},
		Locks: func(st *cluster.State, s control.Step) []cluster.TaskLock {
			return st.ProjectLocks(s.PromoteProject.To)
		},
		Run: func(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
			if err := followEarlierAttempts(ctx, a); err != nil {
				return nil, err
			}
			in := *a.Step.PromoteProject
			return nil, finish(a, m.Promote(ctx, a.Report, in), fmt.Sprintf("%s runs the images of %s", in.To, in.From))
		},
		Cancel: control.CancelWork,
	}}
}

// targetOf returns the project that a clone creates.
func targetOf(st *cluster.State, s control.Step) cluster.ProjectName {
	source, _ := st.Project(s.Clone.From)
	return cloneName(source, *s.Clone)
}

// followEarlierAttempts returns nil when the rest of a step may run.
func followEarlierAttempts(ctx context.Context, a *control.Attempt) error {
	_, err := a.FollowRollouts(ctx)
	if err != nil {
		return err
	}
	return a.MayRepeat()
}

// finish returns err, and reports the result if that is nil.
func finish(a *control.Attempt, err error, result string) error {
	if err == nil {
		a.Report.Done(result, nil)
	}
	return err
}

func isCloned(a *control.Attempt) bool { return a.Results().Did("project.cloned") }

func (m *Manager) cloneInTask(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
	result := fmt.Sprintf("project %s is running", targetOf(m.Store.State(), a.Step))
	if isCloned(a) {
		return nil, finish(a, nil, result)
	}
	if err := followEarlierAttempts(ctx, a); err != nil {
		return nil, err
	}
	in := *a.Step.Clone
	if a.Results().Changed { // the rest of the accepted plan has another ID
		in.IfPlan = ""
	}
	return nil, finish(a, m.Clone(ctx, a.Report, in), result)
}

func cancelClone(ctx context.Context, a *control.Attempt) (control.Cancellation, error) {
	if isCloned(a) {
		return control.AlreadyDone, nil
	}
	return control.CancelWork(ctx, a)
}

// removeCancelledClone destroys the environment if all of it is the step's work. One that has failed stays for a retry.
// The volumes are destroyed too, unless a service has gone live and may have accepted writes.
func (m *Manager) removeCancelledClone(ctx context.Context, a *control.Attempt, failure error) error {
	st, results := m.Store.State(), a.Results()
	p, _ := st.Project(targetOf(st, a.Step))
	members := st.MembersInOrder(p.Name)
	foreign := func(app *cluster.App) bool { return !slices.Contains(results.Apps, app.Identity()) }
	if failure != control.ErrTaskCancelled || p.Cloning == "" || !results.Did("project.created") || slices.ContainsFunc(members, foreign) {
		return nil
	}
	names, served := slices.Clone(p.Former), false
	for _, app := range members {
		names, served = append(names, app.Name), served || app.Service == nil && app.Current != 0
	}
	keeps := slices.ContainsFunc(slices.Collect(st.Volumes()), func(v *cluster.Volume) bool {
		return slices.Contains(names, v.App) && !v.Destroyed && (served || v.CreatedAt.Before(a.Task().CreatedAt))
	})
	_, err := m.Store.Propose(ctx, command.DestroyProject{By: m.CleanupBy(ctx), Name: p.Name, Data: !keeps})
	if err == nil && keeps {
		a.Report.Warn(fmt.Sprintf("%s is destroyed, but its volumes are kept, because they may have new data", p.Name))
	}
	if err != nil {
		return err
	}
	return m.Until(ctx, func(st *cluster.State) (bool, error) { return !beingDestroyed(st, p.Name), nil }) // so that the name is free
}
