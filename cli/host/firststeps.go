//go:build linux

package host

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// firstSteps says how to deploy something now, in commands that work where this
// one was typed.
func firstSteps(in *command.Invocation, r *command.UpRecord) {
	exe, err := os.Executable()
	if err != nil {
		return
	}
	in.Out.Notef("  Deploy a sample app:\n")
	setup, paas := callable(exe, command.FindProgram)
	if setup != "" {
		in.Out.Notef("    %s\n", setup)
	}
	name := freeSample(appNames(in, r), func(name string) bool {
		_, err := os.Lstat(name)
		return !errors.Is(err, fs.ErrNotExist)
	})
	in.Out.Notef("    %s sample %s && cd %s && %s apps create && git push paas main\n", paas, name, name, paas)
}

// callable is how people call the program at exe: by its name alone if a shell finds
// it so, or would after setup, else by its whole path.
func callable(exe string, find func(string) (string, error)) (setup, name string) {
	if found, err := find("paas"); err == nil && command.SameFile(found, exe) {
		return "", "paas"
	}
	if filepath.Base(exe) == "paas" {
		return "export PATH=" + display.ShellWord(filepath.Dir(exe)) + ":$PATH", "paas"
	}
	return "", display.ShellWord(exe)
}

// freeSample is the first of hello, hello-2, … that neither an app nor a file has.
func freeSample(apps map[cluster.AppName]bool, there func(string) bool) string {
	for n, name := 2, "hello"; ; n++ {
		if !apps[cluster.AppName(name)] && !there(name) {
			return name
		}
		name = "hello-" + strconv.Itoa(n)
	}
}

// dashboardLink is an address that opens the dashboard of the cluster that runs, logged in;
// "" if it does not make one at once.
func dashboardLink(in *command.Invocation, r *command.UpRecord) string {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	client := clientOf(in, r)
	if client == nil {
		return ""
	}
	link, err := client.CreateLoginLink(ctx)
	if err != nil {
		return ""
	}
	return link.URL
}

// clientOf asks the cluster that runs, by the context that up made; nil without one.
func clientOf(in *command.Invocation, r *command.UpRecord) *api.Client {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return nil
	}
	t, err := files.Lookup(r.Context)
	if err != nil {
		return nil
	}
	client, err := t.Client(in.Version)
	if err != nil {
		return nil
	}
	return client
}

// appNames are the apps of the cluster that runs; none if it does not say at once.
func appNames(in *command.Invocation, r *command.UpRecord) map[cluster.AppName]bool {
	names := map[cluster.AppName]bool{}
	client := clientOf(in, r)
	if client == nil {
		return names
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	apps, err := client.Apps(ctx)
	if err != nil {
		return names // the sample's own errors say what to do
	}
	for _, a := range apps {
		names[a.Name] = true
	}
	return names
}
