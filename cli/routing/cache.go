package routing

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// CacheVerb returns the command "paas cache".
func CacheVerb() *command.Verb {
	return &command.Verb{Name: "cache", Group: command.GroupChange, Summary: "show or purge the HTTP response cache",
		Flags:    command.AppFlags(),
		Examples: []string{"paas cache", "paas cache purge -a blog", "paas cache purge '/news/*'"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"},
				Summary: "show cache size and hit rate per app", Needs: command.NeedsServer,
				Run: listCaches, Flags: command.AppFlags(),
				About:    "Shows all apps unless you specify one.",
				Examples: []string{"paas cache list", "paas cache list -a blog"}},
			{Name: "purge", Summary: "purge an app's cached responses from all routers", Args: "[PATH]...",
				Takes: command.ZeroOrMore, Needs: command.NeedsApp, Changes: true, Run: purgeCache,
				About: "PATH matches that exact path with any query string. A trailing * matches all paths with that prefix.\n" +
					"Without PATH, all of the app's responses are purged. You do not need to purge after a deployment,\n" +
					"because releases never share cached responses.",
				Examples: []string{"paas cache purge", "paas cache purge / '/news/*' -a blog"}},
		}}
}

func listCaches(ctx context.Context, in *command.Invocation) error {
	only := in.IsSet("app") || in.IsSet("remote")
	if only {
		if err := in.FindApp(ctx); err != nil {
			return err
		}
		if _, err := in.Client.App(ctx, in.App); err != nil {
			return err
		}
	}
	report, err := in.Client.Caches(ctx)
	if err != nil {
		return err
	}
	if only {
		report.Apps = slices.DeleteFunc(report.Apps, func(c cluster.CacheUse) bool { return c.App != in.App })
	}
	return in.Print(report, func(o *display.Output) {
		if len(report.Apps) == 0 && only {
			o.Notef("%s has no cached responses. See what is cached: paas traffic -a %[1]s, paas help traffic set\n", in.App)
		} else if len(report.Apps) == 0 {
			o.Notef("No app has cached responses. To cache more than static sites and immutable assets: paas traffic set --cache on\n")
		} else {
			o.Table([]string{"APP", "RESPONSES", "SIZE", "HITS", "MISSES", "HIT RATE"}, cacheRows(report.Apps))
		}
		warnSilentRouters(o, report.Silent, "are not included")
	})
}

func cacheRows(all []cluster.CacheUse) (rows [][]string) {
	for _, c := range all {
		rows = append(rows, []string{string(c.App), strconv.Itoa(c.Entries), format.Bytes(c.Bytes),
			strconv.FormatUint(c.Hits, 10), strconv.FormatUint(c.Kept+c.Passed, 10),
			fmt.Sprintf("%.1f %%", c.HitPercent())})
	}
	return rows
}

// warnSilentRouters warns of nodes whose router did not respond.
func warnSilentRouters(o *display.Output, names []string, what string) {
	if len(names) > 0 {
		o.Warnf("the router on %s did not respond: its cached responses %s", strings.Join(names, ", "), what)
	}
}

func purgeCache(ctx context.Context, in *command.Invocation) error {
	quoted := guessGlob(in.Args, isFile)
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
		what := format.Count(done.Answers, "response") + " of " + string(in.App)
		if len(in.Args) > 0 {
			what += " for " + strings.Join(in.Args, " ")
		}
		if done.Copies > 0 && len(in.Args) > 0 {
			what += fmt.Sprintf(", and all %d on disk, including other paths", done.Copies)
		} else if done.Copies > 0 {
			what += fmt.Sprintf(", and %d on disk", done.Copies)
		}
		o.Done("%s purged %s", format.Count(done.Routers, "router"), what)
		warnSilentRouters(o, done.Silent, "may be served again. Repeat the purge when it is back")
		switch {
		case quoted != "":
			o.Notef("  %s\n", quoteHint(quoted, in.App))
		case done.Answers == 0 && len(in.Args) > 0 && !strings.HasSuffix(in.Args[0], "*"):
			o.Notef("  paths match exactly; to purge a prefix: paas cache purge '%s*' -a %s\n", in.Args[0], in.App)
		}
	})
}

func quoteHint(quoted string, app cluster.AppName) string {
	return "your shell expanded * to local file names; quote the pattern: paas cache purge '" +
		quoted + "' -a " + string(app)
}

// guessGlob returns the pattern that a shell appears to have expanded into words, which are then several files of one
// directory. Otherwise it returns "".
func guessGlob(words []string, exists func(string) bool) string {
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
