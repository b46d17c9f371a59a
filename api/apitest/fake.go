package apitest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

// Fake serves a dataset through every interface of api.Services, and records the calls. It is safe for concurrent use,
// but its fields must not be set during a call.
type Fake struct {
	// The client supplies the methods that Fake does not define; see respond. Services sets it.
	*api.Client

	// Data is the dataset; use Snapshot and Update while calls run. If it is nil, the fake only records: it accepts any
	// input, stores nothing and returns empty results.
	Data *Data
	// Err, if not nil, is returned by every call.
	Err error
	// Unsaved are the replicas with data files, of any app.
	Unsaved []api.ReplicaFiles

	mu      sync.Mutex
	calls   []string
	actor   rest.Actor
	changed chan struct{} // closed at the next change; nil if nobody waits
}

// Services returns fake, a *Fake or a type that embeds one, as every service.
func Services(fake interface{ stubClient() }) api.Services {
	fake.stubClient()
	return api.ServicesOf(fake)
}

// Calls returns the calls so far, oldest first. Each is the method's name and its main arguments, separated by spaces
// and with secrets revealed: "StopRun blog run.1".
func (f *Fake) Calls() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.calls)
}

// LastCall returns the last element of Calls, or "".
func (f *Fake) LastCall() string {
	if calls := f.Calls(); len(calls) > 0 {
		return calls[len(calls)-1]
	}
	return ""
}

// LastActor returns the actor of the last call.
func (f *Fake) LastActor() rest.Actor {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.actor
}

// Snapshot returns the current dataset, which later updates do not affect. The caller must not modify its slices and
// maps.
func (f *Fake) Snapshot() Data {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Data == nil {
		return Data{}
	}
	return *f.Data
}

// Update calls change with a copy of the dataset. Unless change returns an error, the copy becomes the dataset and
// FollowChanges reports it. change must not call f.
func (f *Fake) Update(change func(*Data) error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Data == nil {
		return nil
	}
	d := f.Data.clone()
	if err := change(&d); err != nil {
		return err
	}
	d.Status.Index++
	*f.Data = d
	if f.changed != nil {
		close(f.changed)
		f.changed = nil
	}
	return nil
}

// Change is Update for one app. It returns KindNotFound if there is no such app.
func (f *Fake) Change(app cluster.AppName, change func(*App) error) error {
	return f.Update(func(d *Data) error {
		a, err := d.App(app)
		if err != nil {
			return err
		}
		return change(a)
	})
}

// nextChange returns a channel that the next update closes.
func (f *Fake) nextChange() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.changed == nil {
		f.changed = make(chan struct{})
	}
	return f.changed
}

// call is a method's name and the arguments to record.
type call []any

// record records a call and returns f.Err.
func (f *Fake) record(ctx context.Context, c ...any) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls, f.actor = append(f.calls, strings.TrimSuffix(fmt.Sprintln(c...), "\n")), rest.ActorFrom(ctx)
	return f.Err
}

// refuse returns err, unless the fake only records.
func (f *Fake) refuse(err error) error {
	if f.Data == nil {
		return nil
	}
	return err
}

// read records a call and returns a snapshot, also with an error.
func (f *Fake) read(ctx context.Context, c ...any) (Data, error) {
	return f.Snapshot(), f.record(ctx, c...)
}

// readApp is read for one app.
func (f *Fake) readApp(ctx context.Context, method string, app cluster.AppName, args ...any) (App, error) {
	d, err := f.read(ctx, append(call{method, app}, args...)...)
	a, missing := d.App(app)
	if err != nil {
		return *a, err
	}
	return *a, f.refuse(missing)
}

// write records a call and updates the dataset.
func (f *Fake) write(ctx context.Context, c call, change func(*Data) error) error {
	if err := f.record(ctx, c...); err != nil {
		return err
	}
	return f.Update(change)
}

// writeApp is write for one app. It returns the changed app, or an empty one.
func (f *Fake) writeApp(ctx context.Context, app cluster.AppName, c call, change func(*App) error) (App, error) {
	var changed App
	if err := f.record(ctx, c...); err != nil {
		return changed, err
	}
	err := f.Change(app, func(a *App) error {
		err := change(a)
		changed = *a
		return err
	})
	return changed, err
}

func actor(ctx context.Context) string { return rest.ActorFrom(ctx).Name }

func reveal(secrets map[string]cluster.Redacted) map[string]string {
	plain := map[string]string{}
	for key, value := range secrets {
		plain[key] = value.Reveal()
	}
	return plain
}
