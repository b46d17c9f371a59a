package routing

import (
	"context"
	"fmt"
	"os"
	"path"
	"strings"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

func purgeCache(ctx context.Context, in *command.Invocation) error {
	quoted := unexpanded(in.Args, isFile)
	if err := cluster.ValidateCachePaths(in.Args); err != nil {
		if quoted != "" {
			return display.AsError(err).WithHint(quoteHint(quoted, in.App))
		}
		return err
	}
	done, err := in.Client.PurgeCache(ctx, in.App, api.PurgeCache{Paths: in.Args})
	if err != nil {
		return err
	}
	return in.Print(done, func(o *display.Output) {
		what := display.Counted(done.Answers, "answer") + " of " + string(in.App)
		if len(in.Args) > 0 {
			what += " for " + strings.Join(in.Args, " ")
		}
		if done.Copies > 0 && len(in.Args) > 0 {
			what += fmt.Sprintf(", and all %d on disk, also those of other paths", done.Copies)
		} else if done.Copies > 0 {
			what += fmt.Sprintf(", and %d on disk", done.Copies)
		}
		o.Done("%s forgot %s", display.Counted(done.Routers, "router"), what)
		warnSilentRouters(o, done.Silent, "may be served again. Purge once more when it is back")
		switch {
		case quoted != "":
			o.Notef("  %s\n", quoteHint(quoted, in.App))
		case done.Answers == 0 && len(in.Args) > 0 && !strings.HasSuffix(in.Args[0], "*"):
			o.Notef("  a path stands for itself; for all that begin so: paas cache purge '%s*' -a %s\n", in.Args[0], in.App)
		}
	})
}

func quoteHint(quoted string, app cluster.AppName) string {
	return "these are files of this machine: a shell puts them in the place of a *, unless it is quoted: paas cache purge '" + quoted + "' -a " + string(app)
}

// unexpanded is the pattern that a shell seems to have replaced by words: several, all files of one folder. It is "" if
// they look typed.
func unexpanded(words []string, exists func(string) bool) string {
	if len(words) < 2 {
		return ""
	}
	dir := path.Dir(words[0])
	for _, w := range words {
		if path.Dir(w) != dir || path.Base(w) == "/" || strings.HasSuffix(w, "*") || !exists(w) {
			return ""
		}
	}
	return path.Join("/", dir, "*")
}

func isFile(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}
