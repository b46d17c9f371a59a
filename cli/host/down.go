package host

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"

	"paas/agent"
	"paas/builder"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// DownVerb returns the command "paas down".
func DownVerb() *command.Verb {
	return &command.Verb{Name: "down", Group: command.GroupRun, Summary: "stop what paas up started; the state stays", Run: down,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data", Usage: "`DIR` of the state", DefaultText: "~/.local/share/paas/dev"},
			&cli.BoolFlag{Name: "purge",
				Usage: "remove everything that it made, too: containers, network, images, state, context; volumes stay"},
			command.YesFlag()},
		Examples: []string{"paas down", "paas down --purge --yes"}}
}

func down(ctx context.Context, in *command.Invocation) error {
	dir, err := in.DataDir()
	if err != nil {
		return err
	}
	r, err := command.ReadRecord(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if in.Bool("purge") {
		return purgeHost(ctx, in, dir, r)
	}
	if r == nil {
		in.Out.Notef("Nothing runs in %s.\n", dir)
		tellRunning(in)
		return nil
	}
	ran, running := r.Alive(), []string(nil)
	if ran {
		running = commandLine(r.PID)
	}
	if err := stopHost(ctx, in, dir, r); err != nil {
		return err
	}
	if ran {
		in.Out.Done("stopped; the state stays in %s", tilde(dir, in.Env("HOME")))
	} else {
		in.Out.Notef("Nothing runs in %s; its state stays.\n", tilde(dir, in.Env("HOME")))
		tellRunning(in)
	}
	if r.Context != "" {
		in.Out.Next(restartCommand(command.DataFlag(in, dir), running))
	}
	return nil
}

// stopHost ends the process that runs in dir, and its containers.
func stopHost(ctx context.Context, in *command.Invocation, dir string, r *command.UpRecord) error {
	if r.Alive() {
		in.Out.Notef("Stopping process %d …\n", r.PID)
		if err := syscall.Kill(r.PID, syscall.SIGTERM); err != nil {
			return cluster.Errorf(cluster.KindForbidden, "process", "process %d cannot be stopped", r.PID).Because("%v", err).
				WithHint("run it as the user who started it")
		}
		err := await(ctx, stopTime, func() bool { return !r.Alive() })
		if ctx.Err() != nil {
			return display.Interrupted(fmt.Sprintf("process %d goes on stopping", r.PID),
				"see its end in "+filepath.Join(dir, "up.log"))
		}
		if err != nil {
			return cluster.Errorf(cluster.KindUnavailable, "process", "process %d still runs after %s", r.PID, stopTime).
				WithHint("see " + filepath.Join(dir, "up.log") + ", then: kill -9 " + fmt.Sprint(r.PID))
		}
	}
	lock, err := command.LockData(dir)
	if err != nil {
		return err
	}
	defer lock.Release()
	if r.Cluster == "" {
		return nil // it never came so far as to make something
	}
	return stopContainers(in, dir, r)
}

// purgeHost removes everything that "up" made, and nothing else.
func purgeHost(ctx context.Context, in *command.Invocation, dir string, r *command.UpRecord) error {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		in.Out.Notef("There is nothing in %s.\n", dir)
		return nil
	}
	if !command.IsDataDir(dir) {
		return cluster.Invalid("data", "%s was not made by paas", dir).Because("it holds no state").
			WithHint("name the right one: --data DIR")
	}
	if err := in.Confirm(ctx, "Remove all apps and state in "+dir+" for good?"); err != nil {
		return err
	}
	if r != nil {
		if err := stopHost(ctx, in, dir, r); err != nil {
			return err
		}
	}
	lock, err := command.LockData(dir)
	if err != nil {
		return err
	}
	defer lock.Release()
	if err := wipeData(ctx, in, dir, removeDir); err != nil {
		return err
	}
	gone, current, err := dropContext(in.Env, dir)
	if err != nil {
		return err
	}
	in.Out.Done("the cluster in %s is removed", tilde(dir, in.Env("HOME")))
	if len(gone) > 0 && current != "" {
		in.Out.Notef("Context %s is forgotten; the current one is %s now.\n", strings.Join(gone, ", "), current)
	}
	return nil
}

// ending says what becomes of the directory itself.
type ending uint8

const (
	keepDir ending = iota
	removeDir
)

// wipeData removes containers, network and images of the state in dir, then the
// state. What another process on this host serves stays. The caller holds the lock.
func wipeData(ctx context.Context, in *command.Invocation, dir string, then ending) error {
	r, err := command.ReadRecord(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err == nil && r.Cluster != "" {
		if err := wipeEngine(ctx, in, dir, r.Cluster); err != nil {
			return err
		}
	}
	for _, name := range ours {
		if name == "lock" || then == keepDir && name == "up.log" {
			continue // we hold the one, and may be writing the other
		}
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("remove the state: %w", err)
		}
	}
	if then == keepDir {
		return nil
	}
	if err := command.RemoveFile(filepath.Join(dir, "lock")); err != nil {
		return err
	}
	if err := os.Remove(dir); err != nil && !errors.Is(err, syscall.ENOTEMPTY) {
		return fmt.Errorf("remove the state: %w", err)
	}
	return nil // whatever else lies there is not ours
}

// wipeEngine removes what the state in dir made on the engine.
func wipeEngine(ctx context.Context, in *command.Invocation, dir string, id cluster.ClusterID) error {
	claim, err := engineClaim(in, dir, id)
	if claim == nil {
		return err
	}
	defer claim.Release()
	if err := claim.Purge(ctx); err != nil {
		return err
	}
	tellKept(ctx, in, claim)
	if err := claim.PurgeImages(ctx, agentDir(dir)); err != nil {
		return err
	}
	return builder.Purge(ctx, id, registryAddress(dir))
}

// tellKept names the volumes that stay when everything else goes.
func tellKept(ctx context.Context, in *command.Invocation, claim *agent.Claim) {
	kept, err := claim.Kept(ctx)
	if err != nil {
		in.Out.Warnf("volumes stay; which ones, the engine did not say: %v", err)
		return
	}
	for _, name := range kept {
		in.Out.Notef("The data of docker volume %s stays; to remove it: docker volume rm %s\n", name, name)
	}
}

// engineClaim takes the sole right to what a cluster has on the engine. It is nil when
// another process has it: the state in dir is a copy, or was copied, and what runs
// belongs to that process.
func engineClaim(in *command.Invocation, dir string, id cluster.ClusterID) (*agent.Claim, error) {
	claim, err := agent.NewClaim(id, dir)
	var other *agent.ClaimedError
	if errors.As(err, &other) {
		in.Out.Warnf("containers, network and images stay: %s serves the same cluster on this host", holder(other))
		return nil, nil
	}
	return claim, err
}

// ours is everything that server, agent and this package keep in a data
// directory. Nothing else is ever removed: the flag may name a directory
// that holds more.
var ours = []string{"cluster.cbor", "cluster.cbor.new", "seal.key", "node", "raft", "registry", "git", "hooks", "builds",
	"backups", "tmp",
	"hook.sock", "agent", "roster.json", "joined", "join.key", "membership.json", "recovered", "up.access", "up.json",
	"up.log", "lock", "telemetry", "site-server", restoredMark}

// registryAddress returns the address that images of this state are named after; "" if there
// never was a registry. The builder keeps it there.
func registryAddress(dir string) string {
	data, err := os.ReadFile(filepath.Join(dir, "registry", "address"))
	if err != nil {
		return ""
	}
	if _, err := cluster.ParseAddress("registry", strings.TrimSpace(string(data))); err != nil {
		return ""
	}
	return strings.TrimSpace(string(data))
}
