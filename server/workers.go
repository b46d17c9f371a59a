package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
	"paas/wait"
)

// forEach runs one worker for each key that the state has, until the key goes or ctx ends.
func forEach[K comparable](ctx context.Context, c *control, keys func(*cluster.State) []K, work func(context.Context, K)) error {
	var all sync.WaitGroup
	defer all.Wait()
	running := map[K]context.CancelFunc{}
	for {
		st, wanted := c.store.State(), map[K]bool{}
		for _, key := range keys(st) {
			if wanted[key] = true; running[key] == nil {
				own, cancel := context.WithCancel(ctx)
				running[key] = cancel
				all.Go(func() { work(own, key) })
			}
		}
		for key, cancel := range running {
			if !wanted[key] {
				cancel()
				delete(running, key)
			}
		}
		if c.newer(ctx, st, time.Hour) != nil || wait.Sleep(ctx, 50*time.Millisecond) != nil {
			return nil
		}
	}
}

// servicesWith returns keys for forEach: the services that have started and meet a condition.
func servicesWith(meets func(*cluster.App) bool) func(*cluster.State) []cluster.AppName {
	return func(st *cluster.State) (names []cluster.AppName) {
		for app := range st.Apps() {
			if app.Service != nil && app.Current != 0 && !app.Destroying && meets(app) {
				names = append(names, app.Name)
			}
		}
		return names
	}
}

// repeat calls work with pauses until ctx ends, and logs the first of failures in a row.
func (c *control) repeat(ctx context.Context, every time.Duration, app cluster.AppName, message string, work func(context.Context) error) {
	for failed := false; ctx.Err() == nil; _ = wait.Sleep(ctx, every) {
		err := work(ctx)
		if err != nil && !failed && ctx.Err() == nil {
			c.log.Warn(message, "app", string(app), "err", err)
		}
		failed = err != nil
	}
}

// task runs long work on the data of an app, and reports its result. refusal says what did not happen if it fails.
func (c *control) task(ctx context.Context, app cluster.AppName, send func(api.Progress), refusal string, work func(*report) (string, error)) (*api.DeployResult, error) {
	if _, _, err := c.app(ctx, app); err != nil {
		return nil, err
	}
	r := newReport(send)
	text, err := work(r)
	if err != nil {
		return nil, explained(err, refusal, app)
	}
	res := &api.DeployResult{App: app}
	r.done(text, res)
	return res, nil
}

// explained turns the failure of a script or of storage into an error for people.
func explained(err error, refusal string, app cluster.AppName) error {
	if _, ok := errors.AsType[*cluster.Error](err); ok || err == nil {
		return err
	}
	return cluster.Conflict("data_backup", "%s", refusal).Because("%s", failureText(err)).WithHint("mend that and try again; more may be in: paas logs -a " + string(app))
}

// failureText returns one line for people; "" for nil.
func failureText(err error) string {
	if err == nil {
		return ""
	}
	return api.Excerpt(strings.ReplaceAll(err.Error(), "\n", "; "), 500)
}

// announce records an event. If that fails, the log has it.
func (c *control) announce(ctx context.Context, action string, app cluster.AppName, volume cluster.VolumeName, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	_, err := c.store.Propose(ctx, command.Audit{By: platform(), Action: action, App: app, Target: string(volume), Text: text})
	if err != nil && ctx.Err() == nil {
		c.log.Warn("an event was not recorded", "app", string(app), "text", text, "err", err)
	}
}

// removeTree removes dir, whatever rights its directories have.
func removeTree(dir string) error {
	err := os.RemoveAll(dir)
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, _ error) error {
		if e != nil && e.IsDir() {
			_ = os.Chmod(path, 0o700) // RemoveAll tells if it was not enough
		}
		return nil
	})
	return os.RemoveAll(dir)
}
