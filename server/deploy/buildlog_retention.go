package deploy

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"

	"paas/cluster"
)

// keptLogs is the number of build logs, and of release command logs, that each app keeps when the disk fills.
const keptLogs = 5

// trimmedLog replaces the text of a trimmed log.
const trimmedLog = " !     this log was dropped to free disk space\n"

// trimLogs drops the text of logs of all but an app's last builds and release commands.
func (d *Deployer) trimLogs() error {
	st := d.Store.State()
	var errs []error
	for app := range st.Apps() {
		var builds []*cluster.Build // oldest first, like commands
		var commands []string
		for b := range st.Builds(app.Name) {
			if b.State.Ended() {
				builds = append(builds, b)
			}
		}
		for x := range st.Deployments(app.Name) {
			if x.State != cluster.DeploymentReleasing && !x.CommandAt.IsZero() {
				commands = append(commands, releaseLogName(x.ID))
			}
		}
		for _, b := range builds[:max(0, len(builds)-keptLogs)] {
			for resumes := range b.Resumes + 1 {
				errs = append(errs, trimLog(d.logs.path(resumedLogName(b.ID, resumes))))
			}
		}
		for _, name := range commands[:max(0, len(commands)-keptLogs)] {
			errs = append(errs, trimLog(d.logs.path(name)))
		}
	}
	return errors.Join(errs...)
}

// trimLog drops the text of one log, unless it is gone or trimmed already.
func trimLog(path string) error {
	if info, err := os.Stat(path); err != nil || info.Size() <= int64(len(trimmedLog)) {
		return nil
	}
	return os.WriteFile(path, []byte(trimmedLog), 0o600)
}

// SweepLogs removes the logs of builds and deployments that are no longer in the state. It lists the directory before
// it reads the state, so the owner of each listed log was already recorded.
func (d *Deployer) SweepLogs() error {
	entries, err := os.ReadDir(d.logs.dir)
	if err != nil {
		return err
	}
	st := d.Store.State()
	var errs []error
	for _, e := range entries {
		id, kind, _ := strings.Cut(e.Name(), ".")
		var gone error
		switch kind {
		case "log":
			id, _, _ = strings.Cut(id, "_") // see resumedLogName
			_, gone = st.Build(cluster.BuildID(id))
		case "release.log":
			_, gone = st.Deployment(cluster.DeploymentID(id))
		}
		if gone == nil {
			continue
		}
		if err := os.Remove(d.logs.path(e.Name())); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// Trim frees disk space. It drops the text of old logs, sources that builds left, unfinished uploads, and images that
// no release names.
func (d *Deployer) Trim(ctx context.Context) error {
	return errors.Join(d.trimLogs(), d.sweepSources(), d.images.Trim(ctx))
}
