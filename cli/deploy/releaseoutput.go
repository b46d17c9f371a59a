package deploy

import (
	"context"
	"io"
	"strings"

	"paas/api/mesh"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

func releaseOutputVerb() *command.Verb {
	return &command.Verb{Name: "output", Aliases: []string{"log"},
		Summary: "print or follow the output of a release command", Args: "[VERSION]",
		Takes: command.UpToOne, Needs: command.NeedsApp,
		About: "VERSION defaults to the latest release whose command ran. Output is kept for the app's last 50\n" +
			"deployments, or 5 once the disk fills.",
		Examples: []string{"paas releases output", "paas releases output v7 -a blog"}, Run: releaseOutput}
}

// releaseLine is one line of a release command's output, with --json.
type releaseLine struct {
	Release cluster.ReleaseVersion `json:"release"`
	Text    string                 `json:"text"`
}

func releaseOutput(ctx context.Context, in *command.Invocation) error {
	if strings.HasPrefix(in.Arg(0), "b-") { // "releases:output BUILD" names a build in the scripts of older versions
		return buildLog(ctx, in)
	}
	version, err := commandVersion(ctx, in)
	if err != nil {
		return err
	}
	w := &countingWriter{to: in.Out.Out}
	if in.Out.JSON {
		lines := &mesh.Lines{Take: func(text string) { _ = in.Out.Line(releaseLine{version, text}) }} // a closed pipe ends us by signal
		defer lines.Flush()
		w.to = lines
	}
	err = in.Client.ReleaseOutput(ctx, in.App, version, w)
	if ctx.Err() != nil && command.IsDone(ctx, err) {
		return display.ExitStatus(display.ExitInterrupted)
	}
	if err == nil && w.n == 0 {
		in.Out.Notef("The release command of %s printed nothing.\n", version)
	}
	return err
}

// commandVersion returns the release that the argument names, or the newest release whose command has run.
func commandVersion(ctx context.Context, in *command.Invocation) (cluster.ReleaseVersion, error) {
	if s := in.Arg(0); s != "" {
		return cluster.ParseReleaseVersion(s)
	}
	list, err := in.Client.Deployments(ctx, in.App)
	if err != nil {
		return 0, err
	}
	for _, x := range list { // newest first
		if x.State == cluster.DeploymentReleasing || !x.CommandAt.IsZero() {
			return x.Release, nil
		}
	}
	return 0, cluster.NotFound("release_output", "app %s has no release command output", in.App).
		Because("none of its recent deployments ran a release command").
		WithHint("to run a command before each release goes live, add \"release: COMMAND\" to the Procfile")
}

// countingWriter counts the bytes written through it.
type countingWriter struct {
	to io.Writer
	n  int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.to.Write(p)
	c.n += int64(n)
	return n, err
}
