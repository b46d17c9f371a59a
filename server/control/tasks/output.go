package tasks

import (
	"slices"
	"strings"
	"sync"

	"paas/api"
	"paas/cluster"
)

// A task's output is limited to maxOutput reports, and a line of a build to maxLine bytes.
const maxOutput, maxLine = 500, 500

// output is the latest progress of a task. It is only in the leader's memory, because logs never go through Raft.
type output struct {
	// begun is closed by begin: at the first progress, or after the task has ended.
	begun chan struct{}
	begin func()

	mu      sync.Mutex
	reports []api.Progress // guarded by mu
}

func (m *Manager) outputOf(id cluster.TaskID) *output {
	begun := make(chan struct{})
	o, _ := m.outputs.LoadOrStore(id, &output{begun: begun, begin: sync.OnceFunc(func() { close(begun) })})
	return o.(*output)
}

// pruneOutputs drops the output of the tasks that the state no longer has.
func (m *Manager) pruneOutputs() {
	for id := range m.outputs.Range {
		if _, err := m.Store.State().Task(id.(cluster.TaskID)); err != nil {
			m.outputs.Delete(id)
		}
	}
}

func isProgress(p api.Progress) bool { return p.Kind != api.ProgressFailed }

// add appends a report. At the limit it drops the oldest line, so that steps and warnings stay.
func (o *output) add(p api.Progress) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if p.Kind == api.ProgressLine && len(p.Text) > maxLine {
		p.Text = strings.ToValidUTF8(p.Text[:maxLine], "") + "…"
	}
	if n := len(o.reports); n > 0 && p.Kind == api.ProgressWaiting && o.reports[n-1].Kind == p.Kind {
		o.reports = o.reports[:n-1] // it holds only until the next one
	}
	if len(o.reports) == maxOutput {
		i := max(0, slices.IndexFunc(o.reports, func(p api.Progress) bool { return p.Kind == api.ProgressLine }))
		o.reports = slices.Delete(o.reports, i, i+1)
	}
	if o.reports = append(o.reports, p); isProgress(p) {
		o.begin()
	}
}

func (o *output) all() []api.Progress {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.reports)
}
