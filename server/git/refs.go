package git

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/atomicfile"
)

// Refs returns the refs in a repository on disk.
func (r *Repositories) Refs(ctx context.Context, repo string) (map[string]string, error) {
	out, err := r.Output(ctx, repo, nil, "for-each-ref", "--format=%(objectname) %(refname)")
	if err != nil {
		return nil, fmt.Errorf("list refs: %w", err)
	}
	refs := map[string]string{}
	for line := range strings.Lines(out) {
		if hash, name, ok := strings.Cut(strings.TrimSuffix(line, "\n"), " "); ok {
			refs[name] = hash
		}
	}
	return refs, nil
}

// Output runs a git command in a repository with lines as input, and returns its output.
func (r *Repositories) Output(ctx context.Context, repo string, lines []string, args ...string) (string, error) {
	var stdin io.Reader
	if lines != nil {
		stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	}
	var stdout strings.Builder
	if err := r.Stream(ctx, []string{"GIT_DIR=" + repo}, stdin, &stdout, args...); err != nil {
		return "", err
	}
	return stdout.String(), nil
}

// Stream runs a git command. Its error has the beginning of git's message.
func (r *Repositories) Stream(ctx context.Context, env []string, stdin io.Reader, stdout io.Writer, args ...string) error {
	var stderr bytes.Buffer
	cmd := r.Command(ctx, env, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, &stderr
	if err := Run(ctx, cmd); err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return fmt.Errorf("git %s: %w: %.300s", args[0], err, format.PlainText(stderr.String()))
	}
	return nil
}

// Differences returns the moves that bring refs in line with the repository's record. It leaves out the refs that a
// running push owns.
func Differences(refs map[string]string, record *cluster.Repository, owned map[string]bool) []cluster.RefMove {
	var moves []cluster.RefMove
	want := map[string]bool{}
	for _, r := range record.Refs {
		want[r.Name] = true
		if refs[r.Name] != r.Hash && !owned[r.Name] {
			moves = append(moves, cluster.RefMove{Name: r.Name, Old: refs[r.Name], New: r.Hash})
		}
	}
	for name, hash := range refs {
		if !want[name] && !owned[name] {
			moves = append(moves, cluster.RefMove{Name: name, Old: hash})
		}
	}
	slices.SortFunc(moves, func(a, b cluster.RefMove) int { return strings.Compare(a.Name, b.Name) })
	return moves
}

// MoveRefs updates a repository's refs, each only if it has the move's old value. Deletions come first, because a
// branch may replace a directory of branches.
func (r *Repositories) MoveRefs(ctx context.Context, repo string, moves []cluster.RefMove) error {
	var deletions, updates []string
	for _, m := range moves {
		switch {
		case m.New == "":
			deletions = append(deletions, fmt.Sprintf("delete %s %s", m.Name, m.Old))
		case m.Old == "":
			updates = append(updates, fmt.Sprintf("create %s %s", m.Name, m.New))
		default:
			updates = append(updates, fmt.Sprintf("update %s %s %s", m.Name, m.New, m.Old))
		}
	}
	for _, lines := range [][]string{deletions, updates} {
		if len(lines) == 0 {
			continue
		}
		if err := r.write(ctx, repo, lines, "update-ref", "--stdin"); err != nil {
			return fmt.Errorf("move refs: %w", err)
		}
	}
	return nil
}

// CheckUpdates checks ref updates without applying them, and returns git's reason for refusing them, or "". A branch must
// point to a commit, must not be a path prefix of another one, and may be locked. updates are lines for git update-ref,
// and env gives access to objects in quarantine. The only error is ctx's.
func (r *Repositories) CheckUpdates(ctx context.Context, repo string, env, updates []string) (refusal string, err error) {
	said, err := r.updateRefs(ctx, repo, env, slices.Concat([]string{"start"}, updates, []string{"prepare", "abort"}))
	if strings.Contains(said, "unknown command: start") { // git before 2.27
		// It checks the lines in order and changes nothing if one fails, which the last one does.
		said, err = r.updateRefs(ctx, repo, env, append(slices.Clone(updates), "verify "+absentRef+" "+strings.Repeat("1", 40)))
		if strings.Contains(said, absentRef) {
			return "", nil
		}
	}
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	if err == nil {
		return "", nil
	}
	refusal, _, _ = strings.Cut(strings.TrimPrefix(strings.TrimPrefix(said, "fatal: "), "prepare: "), "\n")
	return cmp.Or(refusal, err.Error()), nil
}

// absentRef exists in no repository, because only branches and tags can be pushed.
const absentRef = "refs/paas/absent"

// updateRefs runs git update-ref with lines, and returns its error output.
func (r *Repositories) updateRefs(ctx context.Context, repo string, env, lines []string) (said string, err error) {
	cmd := r.Command(ctx, append([]string{"GIT_DIR=" + repo}, env...), "update-ref", "--stdin")
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	err = Run(ctx, cmd)
	return stderr.String(), err
}

// IsTag reports whether hash is an annotated tag. env gives access to objects in quarantine.
func (r *Repositories) IsTag(ctx context.Context, repo string, env []string, hash string) bool {
	cmd := r.Command(ctx, append([]string{"GIT_DIR=" + repo}, env...), "cat-file", "-t", hash)
	var kind bytes.Buffer
	cmd.Stdout = &kind
	return Run(ctx, cmd) == nil && strings.TrimSpace(kind.String()) == "tag"
}

// Complete reports whether a repository holds tips and everything behind them, as
// far as its refs do not vouch for it.
func (r *Repositories) Complete(ctx context.Context, repo string, tips []string) bool {
	_, err := r.Output(ctx, repo, tips, "rev-list", "--objects", "--quiet", "--stdin", "--not", "--all")
	return err == nil
}

// Shallow lists the commits whose parents a repository lacks on purpose: a
// clone without its history was pushed.
func Shallow(repo string) ([]string, error) {
	data, err := os.ReadFile(filepath.Join(repo, "shallow"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read shallow commits: %w", err)
	}
	return strings.Fields(string(data)), nil
}

// Roots returns the commits without parents, including the shallow ones, that the refs or tips lead to.
func (r *Repositories) Roots(ctx context.Context, repo string, tips []string) ([]string, error) {
	out, err := r.Output(ctx, repo, tips, "rev-list", "--max-parents=0", "--stdin", "--all")
	return strings.Fields(out), err
}

// SetShallow is shallow's inverse.
func SetShallow(repo string, commits []string) error {
	path := filepath.Join(repo, "shallow")
	if len(commits) == 0 {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("clear shallow commits: %w", err)
		}
		return nil
	}
	return atomicfile.Write(path, []byte(strings.Join(commits, "\n")+"\n"), 0o600)
}
