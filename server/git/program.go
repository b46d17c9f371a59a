package git

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

// gitStop limits how long a git process may take after SIGTERM to remove its quarantined objects.
const gitStop = 5 * time.Second

// settings returns the configuration of every git process. The host's configuration is not read.
func (r *Repositories) settings() []string {
	return []string{
		"core.hooksPath=" + r.hooks,
		"safe.directory=*", // the data directory may belong to another user than root
		"init.defaultBranch=main",
		"receive.fsckObjects=true",
		// Old histories have these, and they do no harm.
		"receive.fsck.zeroPaddedFilemode=ignore", "receive.fsck.badTimezone=ignore", "receive.fsck.missingSpaceBeforeDate=ignore",
		"receive.maxInputSize=2g",
		"core.bigFileThreshold=32m", "core.deltaBaseCacheLimit=32m", "pack.threads=1", // see gitData
		"receive.unpackLimit=1",             // a pack is kept and synced in one step, a thousand loose objects are not
		"receive.denyNonFastForwards=false", // a force push deploys, too
		"receive.denyCurrentBranch=ignore",
		"receive.shallowUpdate=true",       // CI systems push shallow clones, which git would refuse after the hook has run
		"receive.denyDeleteCurrent=ignore", // the hook refuses it with a reason
		"receive.advertisePushOptions=true",
		"receive.keepAlive=1", "uploadpack.keepAlive=1", // see api.GitSilence
		"pack.windowMemory=64m",                      // per thread; within gitData on any host
		"receive.autogc=true", "gc.autoDetach=false", // a detached process would have no parent
		"gc.pruneExpire=" + keepAll, "gc.cruftPacks=true", // only Collect deletes objects
		// Only the number of packs starts a gc. Git before 2.37 keeps unreachable objects as loose files, which would
		// otherwise start one after every push.
		"gc.auto=100000000",
		"core.protectNTFS=true", "core.protectHFS=true",
		"core.logAllRefUpdates=false",
		// An accepted push must survive a power loss. By default git does not sync refs, loose objects (which small
		// pushes become) or pack indexes, and it ignores a pack without its index.
		"core.fsync=committed,derived-metadata", "core.fsyncMethod=batch",
		"uploadpack.allowFilter=true",
	}
}

// Command returns a git process that is killed with its children when ctx ends.
func (r *Repositories) Command(ctx context.Context, env []string, args ...string) *exec.Cmd {
	var full []string
	for _, s := range r.settings() {
		full = append(full, "-c", s)
	}
	cmd := exec.CommandContext(ctx, "git", append(full, args...)...)
	cmd.Dir = r.dir
	cmd.Env = append([]string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + r.hooks, "LC_ALL=C", "TZ=UTC",
		"GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_GLOBAL=/dev/null", "GIT_ATTR_NOSYSTEM=1", "GIT_TERMINAL_PROMPT=0",
		"GIT_NO_REPLACE_OBJECTS=1", // refs/replace can be pushed, and would put other content under a commit's name
	}, env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = gitStop
	return cmd
}

// Run starts a process and waits for it. If ctx ends or the process is killed, its whole process group is killed.
func Run(ctx context.Context, cmd *exec.Cmd) error {
	bounded := make(chan struct{})
	if cmd.Stdin != nil {
		cmd.Stdin = heldReader{cmd.Stdin, bounded}
	}
	if err := startBounded(cmd); err != nil {
		return err
	}
	close(bounded)
	return waitForGroup(ctx, cmd)
}

// RunInteractive is Run with the input of a client that may keep it open until it has a result. It returns as soon as the
// process has ended. A goroutine in readers may then still wait in a Read of input, which the caller must end and wait for.
func RunInteractive(ctx context.Context, cmd *exec.Cmd, input io.Reader, readers *sync.WaitGroup) error {
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := startBounded(cmd); err != nil {
		return err
	}
	unreadable := make(chan error, 1)
	readers.Go(func() {
		defer stdin.Close()
		// The process may end without reading everything.
		if _, err := io.Copy(stdin, input); !errors.Is(err, syscall.EPIPE) && !errors.Is(err, os.ErrClosed) {
			unreadable <- err
		}
	})
	if err := waitForGroup(ctx, cmd); err != nil {
		return err
	}
	select {
	case err := <-unreadable:
		return err
	default:
		return nil
	}
}

// startBounded is cmd.Start with resource limits. The process must get no input before it has returned.
func startBounded(cmd *exec.Cmd) error {
	if err := cmd.Start(); err != nil {
		return err
	}
	// The server may be protected from the OOM killer, but a process that unpacks a push must not be. The write fails
	// harmlessly if the process has ended, or if lowering its score needs privileges.
	_ = os.WriteFile("/proc/"+strconv.Itoa(cmd.Process.Pid)+"/oom_score_adj", []byte("0"), 0o644)
	if boundGit(cmd.Process.Pid) != nil {
		_ = cmd.Process.Kill() // Wait reports whether it had ended already
	}
	return nil
}

func waitForGroup(ctx context.Context, cmd *exec.Cmd) error {
	err := cmd.Wait()
	if ctx.Err() != nil || cmd.ProcessState.ExitCode() < 0 {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // its children would keep writing to the repository
	}
	return err
}

// Archive writes the tree of a commit to w as a tar. env gives access to objects
// in quarantine.
func (r *Repositories) Archive(ctx context.Context, repo, commit string, env []string, w io.Writer) error {
	if err := exportAttributes(repo); err != nil {
		return fmt.Errorf("read commit %s: %w", commit, err)
	}
	cmd := r.Command(ctx, append([]string{"GIT_DIR=" + repo}, env...), "archive", "--format=tar", commit)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = repo, w, &stderr
	if err := Run(ctx, cmd); err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if crashed(cmd) { // git recurses into directories until its stack overflows
			return cluster.Errorf(cluster.KindBuildFailed, "source.tree", "the source was rejected").
				Because("its directories are nested too deeply for git to read").
				WithHint("remove directories that are nested thousands of levels deep, commit and push again")
		}
		return fmt.Errorf("read commit %s: %w: %s", commit, err, format.PlainText(stderr.String()))
	}
	return nil
}

// exportAttributes keeps .gitattributes in archives even if it excludes itself, so that a build can tell what is missing.
func exportAttributes(repo string) error {
	const rule = ".gitattributes -export-ignore\n"
	file := filepath.Join(repo, "info", "attributes")
	if text, _ := os.ReadFile(file); string(text) == rule {
		return nil
	}
	if err := os.Mkdir(filepath.Dir(file), 0o700); err != nil && !os.IsExist(err) {
		return err
	}
	return os.WriteFile(file, []byte(rule), 0o600)
}

// crashed reports whether a process was killed by its own fault. Crafted trees can crash git.
func crashed(cmd *exec.Cmd) bool {
	w, ok := cmd.ProcessState.Sys().(syscall.WaitStatus)
	return ok && w.Signaled() && (w.Signal() == syscall.SIGSEGV || w.Signal() == syscall.SIGBUS || w.Signal() == syscall.SIGABRT)
}

// Check returns the version of this host's git, or an error with a hint if the host cannot accept pushes.
func Check(ctx context.Context) (version string, err error) {
	said, err := exec.CommandContext(ctx, "git", "version").Output()
	if errors.Is(err, exec.ErrNotFound) {
		return "", cluster.Invalid("git", "git is not installed").Because("the server needs it to receive pushes").
			WithHint("install it: sudo apt-get install git")
	}
	if err != nil {
		return "", cluster.Errorf(cluster.KindUnavailable, "git", "cannot determine the git version").Because("%v", err).
			WithHint("check the output of: git version").Wrap(err)
	}
	return checkVersion(string(said))
}
