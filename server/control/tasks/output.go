package tasks

import (
	"context"
	"slices"
	"strings"
	"sync"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
	"paas/server/control"
)

const (
	// A task's output is limited to maxOutput reports, and a line of a build to maxLine bytes.
	maxOutput, maxLine = 500, 500
	// maxSummary limits the reports that are stored with a task.
	maxSummary = 100
	// maxUnreadBytes limits the lines that wait for a slow client. Further ones are dropped, unless the task waits for it.
	maxUnreadBytes = 4 << 20
	// reportBytes is about the size of a report without its text.
	reportBytes = 200
)

// output is the latest progress of a task. It is only in the leader's memory, because logs never go through Raft.
type output struct {
	id cluster.TaskID
	// begun is closed by begin: at the first progress, or after the task has ended.
	begun chan struct{}
	begin func()

	mu        sync.Mutex // guards the following fields, and those of the followers
	reports   []api.Progress
	sequence  uint64
	forgotten uint64 // the sequence of the latest line that reports has lost
	followers map[*follower]bool
	refusal   *cluster.Error
}

func (m *Manager) outputOf(id cluster.TaskID) *output {
	begun := make(chan struct{})
	o, _ := m.outputs.LoadOrStore(id, &output{id: id, begun: begun, begin: sync.OnceFunc(func() { close(begun) }), followers: map[*follower]bool{}})
	return o.(*output)
}

// pruneOutputs drops the output of the tasks that the state no longer has. One with a follower may be about to start.
func (m *Manager) pruneOutputs() {
	for id, value := range m.outputs.Range {
		o := value.(*output)
		o.mu.Lock()
		if _, err := m.Store.State().Task(o.id); err != nil && o.sequence != 0 && len(o.followers) == 0 {
			m.outputs.Delete(id)
		}
		o.mu.Unlock()
	}
}

// report returns the Report of a leader whose state has index. Its sequences are above those of earlier leaders.
func (o *output) report(index uint64) *control.Report {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sequence = max(o.sequence, index<<20)
	return control.NewReport(o.add)
}

// refuse gives the followers the error of a task that has not begun, and reports whether it has. The task then needs no record.
func (o *output) refuse(e *cluster.Error) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.followers) > 0 && !slices.ContainsFunc(o.reports, isProgress) {
		o.refusal = e
	}
	return o.refusal != nil
}

// refusalOr returns the error of refuse, or else err.
func (o *output) refusalOr(err error) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.refusal != nil {
		return o.refusal
	}
	return err
}

func isProgress(p api.Progress) bool { return p.Kind != api.ProgressFailed }

// add appends a report. At the limit it drops the oldest line or minor step, so that the other steps and warnings stay.
func (o *output) add(p api.Progress) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.sequence++
	p.Task, p.Sequence, p.Resumable = o.id, o.sequence, nil // the task repeats its builds itself
	if p.Result != nil {                                    // its sender may still complete it
		p.Result = new(*p.Result)
	}
	for f := range o.followers {
		f.add(p)
	}
	if p.Kind == api.ProgressLine && len(p.Text) > maxLine {
		p.Text = strings.ToValidUTF8(p.Text[:maxLine], "") + "…"
	}
	if n := len(o.reports); n > 0 && p.Kind == api.ProgressWaiting && o.reports[n-1].Kind == p.Kind {
		o.reports = o.reports[:n-1] // it holds only until the next one
	}
	if len(o.reports) == maxOutput {
		i := max(0, slices.IndexFunc(o.reports, func(p api.Progress) bool { return p.Kind == api.ProgressLine || p.Verbose }))
		o.forgotten = max(o.forgotten, o.reports[i].Sequence)
		o.reports = slices.Delete(o.reports, i, i+1)
	}
	o.reports = append(o.reports, p)
	if isProgress(p) {
		o.begin()
	}
}

// with returns the reports, followed by those of a task's summary that another leader has made since.
func (o *output) with(summary []api.Progress) []api.Progress {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Concat(o.reports, after(o.sequence, summary))
}

// summary returns the value for data.Summary.
func (o *output) summary() []api.Progress {
	all := slices.DeleteFunc(o.with(nil), func(p api.Progress) bool { return p.Kind != api.ProgressDone && p.Kind != api.ProgressWarning })
	return all[max(0, len(all)-maxSummary):]
}

func after(sequence uint64, all []api.Progress) []api.Progress {
	return slices.DeleteFunc(slices.Clone(all), func(p api.Progress) bool { return p.Sequence <= sequence })
}

// flatten moves the names of services into the texts, as api.TaskInfo has them.
func flatten(all []api.Progress) (flat []api.Progress) {
	for _, p := range all {
		shown := true
		if p.Service != "" {
			p, shown = control.WithPrefix(p.Service, p)
		}
		p.Service = ""
		if shown {
			flat = append(flat, p)
		}
	}
	return flat
}

// follower receives the reports of an output in full.
type follower struct {
	of                   *output
	news                 chan struct{} // capacity 1
	unread               []api.Progress
	unreadBytes, dropped int
	sequence             uint64 // of the last report that was taken
	// taken is notified by take, and closed by close. It is nil unless setPace was called.
	taken chan struct{}
}

// follow returns a follower that begins with the reports after a sequence. The caller must close it.
func (o *output) follow(sequence uint64) *follower {
	o.mu.Lock()
	defer o.mu.Unlock()
	f := &follower{of: o, news: make(chan struct{}, 1), unread: after(sequence, o.reports), sequence: sequence}
	if 0 < sequence && sequence < o.forgotten {
		f.unread = slices.Insert(f.unread, 0, api.Progress{Kind: api.ProgressWarning, Task: o.id,
			Text: "some lines were skipped while the connection was lost"})
	}
	o.followers[f] = true
	return f
}

// setPace makes awaitReader wait for f. Only the client that has started a task may delay it.
func (f *follower) setPace() {
	f.of.mu.Lock()
	defer f.of.mu.Unlock()
	f.taken = make(chan struct{}, 1)
}

// awaitReader waits until a follower that sets the pace has room for more lines or has left, or until ctx ends.
func (o *output) awaitReader(ctx context.Context) {
	for taken := o.behind(); taken != nil; taken = o.behind() {
		if !wait.For(ctx, taken) {
			return
		}
	}
}

// behind returns the channel taken of a follower for which the task must wait, or nil.
func (o *output) behind() <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	for f := range o.followers {
		if f.taken != nil && f.unreadBytes > maxUnreadBytes {
			return f.taken
		}
	}
	return nil
}

func (f *follower) close() {
	f.of.mu.Lock()
	defer f.of.mu.Unlock()
	if f.taken != nil && f.of.followers[f] {
		close(f.taken)
	}
	delete(f.of.followers, f)
	f.of.sequence = max(f.of.sequence, 1) // so that the output of a refused task is pruned too
}

func (f *follower) add(p api.Progress) {
	if f.unreadBytes > maxUnreadBytes && p.Kind == api.ProgressLine {
		f.dropped++
		return
	}
	f.unread, f.unreadBytes = append(f.unread, p), f.unreadBytes+reportBytes+len(p.Text)
	wait.Notify(f.news)
}

// take returns the unread reports, including those of a task's summary.
func (f *follower) take(summary []api.Progress) []api.Progress {
	f.of.mu.Lock()
	defer f.of.mu.Unlock()
	all := f.unread
	if len(all) > 0 {
		f.sequence = all[len(all)-1].Sequence
	}
	if f.dropped > 0 {
		all = append(all, api.Progress{Kind: api.ProgressWarning, Task: f.of.id,
			Text: "skipped " + format.Count(f.dropped, "line") + ", because the connection is too slow"})
	}
	f.unread, f.unreadBytes, f.dropped = nil, 0, 0
	if f.taken != nil {
		wait.Notify(f.taken)
	}
	return append(all, after(f.sequence, summary)...)
}
