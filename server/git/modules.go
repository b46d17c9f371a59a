package git

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
)

// Module is a submodule: a directory that git records as a commit of another repository. A push does not include its
// files.
type Module struct {
	Path   string
	Commit string
	URL    string // from .gitmodules; "" if the directory is not listed there
	Unused bool   // "update = none" in .gitmodules: git leaves the directory empty, too
}

// Modules lists the submodules of a commit, by path. env gives access to objects in quarantine.
func (r *Repositories) Modules(ctx context.Context, repo, commit string, env []string) ([]Module, error) {
	env = append([]string{"GIT_DIR=" + repo}, env...)
	reader, writer := io.Pipe()
	cmd := r.Command(ctx, env, "ls-tree", "-r", "-z", commit)
	var stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = writer, &stderr
	go func() { writer.CloseWithError(Run(ctx, cmd)) }() // nil is the end of the list
	modules, err := readModules(reader)
	if err != nil {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if crashed(cmd) {
			return nil, nil // Archive reads the same directories, and reports the problem
		}
		return nil, fmt.Errorf("list directories of %s: %w: %.300s", commit, err, stderr.String())
	}
	if len(modules) == 0 {
		return nil, nil
	}
	var settings bytes.Buffer
	cmd = r.Command(ctx, env, "config", "--null", "--blob", commit+":.gitmodules", "--get-regexp", `^submodule\..*\.(path|url|update)$`)
	cmd.Stdout = &settings
	_ = Run(ctx, cmd) // no output without a readable .gitmodules
	describe(modules, settings.String())
	return modules, ctx.Err()
}

// readModules returns the submodules in the output of git ls-tree -z. It reads tree to the end.
func readModules(tree io.Reader) ([]Module, error) {
	var out []Module
	in := bufio.NewReader(tree)
	for {
		entry, err := in.ReadString(0)
		if err == io.EOF {
			return out, nil
		}
		if err != nil {
			return nil, err
		}
		about, path, _ := strings.Cut(strings.TrimSuffix(entry, "\x00"), "\t")
		if hash, ok := strings.CutPrefix(about, "160000 commit "); ok {
			out = append(out, Module{Path: path, Commit: hash})
		}
	}
}

// describe adds the settings of .gitmodules, in the format of git config --null.
func describe(modules []Module, settings string) {
	sections := map[string]map[string]string{}
	for entry := range strings.SplitSeq(settings, "\x00") {
		key, value, ok := strings.Cut(entry, "\n")
		dot := strings.LastIndexByte(key, '.')
		if !ok || dot < 0 {
			continue
		}
		name := key[:dot]
		if sections[name] == nil {
			sections[name] = map[string]string{}
		}
		sections[name][key[dot+1:]] = value
	}
	for _, s := range sections {
		for i := range modules {
			if s["path"] != "" && strings.TrimSuffix(s["path"], "/") == modules[i].Path {
				modules[i].URL, modules[i].Unused = s["url"], s["update"] == "none"
			}
		}
	}
}
