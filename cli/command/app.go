package command

import (
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paas/api/rest"
	"paas/builder/detect"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// FindApp decides which app is meant: --app, then --remote, PAAS_APP, paas.toml
// up to the repository's root, and the git remotes that point at the context.
func (in *Invocation) FindApp(ctx context.Context) error {
	found, err := in.InferApp(ctx)
	if err != nil {
		return err
	}
	if found.App == "" && !in.Verb.Changes && in.ShiftApp(ctx) {
		return nil
	}
	if found.App == "" {
		if app := in.argumentApp(ctx); app != "" {
			return cluster.Invalid("app", "the app must be specified with -a").WithHint("did you mean: " + appLine(in.Verb, in.Args))
		}
		hint := "specify one: paas " + in.Verb.Path() + " -a NAME"
		if len(in.Args) > 0 { // they may hold secrets, so the hint does not repeat them
			hint = "repeat the command with: -a NAME"
		}
		if in.Verb.Projects && in.IsSet("process") {
			hint += "\nhere, -p is the process type; for a project, use: --project NAME"
		}
		return cluster.Invalid("app", "no app specified").
			Because("no --app, PAAS_APP, paas.toml or git remote for %s found", in.Target.Label()).
			WithHint(hint + "\nor create one here: paas apps create")
	}
	if in.Verb.SeveralApps {
		first, rest, several := strings.Cut(string(found.App), ",")
		found.App = cluster.AppName(first)
		for several {
			first, rest, several = strings.Cut(rest, ",")
			if err := cluster.AppName(first).Validate(); err != nil {
				return err
			}
			in.Others = append(in.Others, cluster.AppName(first))
		}
	}
	if err := found.App.Validate(); err != nil {
		return err
	}
	in.App, in.Source = found.App, found.Source
	if found.away != "" {
		in.Out.Warnf("git remote %q points to a server that left the cluster", found.away)
		in.Out.Next("paas git remote -a " + string(found.App) + " -r " + display.ShellWord(found.away))
	}
	return nil
}

// inferred is an app's name and where it comes from.
type inferred struct {
	App    cluster.AppName
	Source string
	away   string // the git remote that named it, if it leads to a server that left
}

// byRemote is an app that a git remote names.
func (t *Target) byRemote(app cluster.AppName, remote, at string) inferred {
	found := inferred{App: app, Source: `git remote "` + remote + `"`}
	if t.leadsAway(at) {
		found.away = remote
	}
	return found
}

// InferApp is FindApp without the demand that there is one.
func (in *Invocation) InferApp(ctx context.Context) (inferred, error) {
	if name := in.String("app"); name != "" {
		source := "--app"
		if in.line.appArg != "" {
			source = "argument"
		}
		return inferred{App: cluster.AppName(name), Source: source}, nil
	}
	dir, err := os.Getwd()
	if err != nil {
		return inferred{}, nil // a directory that is gone has no paas.toml and no git
	}
	if remote := in.String("remote"); remote != "" {
		return appOfRemote(ctx, dir, remote, in.Target)
	}
	if name := in.Env("PAAS_APP"); name != "" {
		return inferred{App: cluster.AppName(name), Source: "PAAS_APP"}, nil
	}
	name, file, broken := AppOfManifest(dir)
	if name != "" {
		return inferred{App: name, Source: file}, nil
	}
	found, err := appOfRemotes(ctx, dir, in.Target)
	if broken == nil {
		return found, err
	}
	if err != nil || found.App == "" {
		return inferred{}, broken
	}
	in.Out.Warnf("%s: %s", display.AsError(broken).Message, display.AsError(broken).Reason)
	return found, nil
}

// AppOfManifest reads the paas.toml of dir, or of the folders above it up to the
// root of the repository. Outside a repository only dir counts.
func AppOfManifest(dir string) (cluster.AppName, string, error) {
	top := RepositoryRoot(dir)
	for {
		data, ok, err := detect.ReadManifest(os.DirFS(dir))
		if ok {
			name, err := detect.ManifestApp(data)
			if e, ok := errors.AsType[*cluster.Error](err); ok {
				return "", "", unreadManifest(e)
			}
			if err != nil || name != "" {
				return name, "paas.toml", err
			}
		} else if err != nil {
			return "", "", unreadManifest(cluster.Invalid("paas.toml", "cannot read paas.toml").
				Because("%v", rest.RootCause(err)))
		}
		if top == "" || dir == top || dir == filepath.Dir(dir) {
			return "", "", nil
		}
		dir = filepath.Dir(dir)
	}
}

// unreadManifest says what came not of a paas.toml, why, and the way around it.
func unreadManifest(e *cluster.Error) error {
	hint := "fix the file, or specify the app: -a NAME"
	if e.Hint != "" {
		hint = e.Hint + "\n" + hint
	}
	return cluster.Invalid("paas.toml", "cannot read the app name from paas.toml").Because("%s", e.Error()).WithHint(hint)
}

// RepositoryRoot is the nearest folder at or above dir that holds .git; "" if none does.
func RepositoryRoot(dir string) string {
	for {
		if _, err := os.Lstat(filepath.Join(dir, ".git")); err == nil {
			return dir
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
		dir = filepath.Dir(dir)
	}
}

// appOfRemote is the app that one remote stands for.
func appOfRemote(ctx context.Context, dir, name string, t *Target) (inferred, error) {
	remotes := GitRemotes(ctx, dir)
	at, ok := remotes[name]
	if !ok {
		return inferred{}, cluster.NotFound("remote", "git remote %q not found", name).WithHint("list remotes: git remote -v")
	}
	app := t.RemoteApp(at)
	if app == "" {
		return inferred{}, cluster.Invalid("remote", "git remote %q is not an app in context %s", name, t.Label()).
			Because("it points to %s", WithoutPassword(at)).WithHint("choose another context: --context NAME")
	}
	return t.byRemote(app, name, at), nil
}

// appOfRemotes is the one app that the remotes of the work tree stand for.
func appOfRemotes(ctx context.Context, dir string, t *Target) (inferred, error) {
	if RepositoryRoot(dir) == "" {
		return inferred{}, nil // asking git takes a process
	}
	names := map[cluster.AppName][]string{}
	all := GitRemotes(ctx, dir)
	for name, at := range all {
		if app := t.RemoteApp(at); app != "" {
			names[app] = append(names[app], name)
		}
	}
	if len(names) > 1 {
		var lines, hints []string
		for app, remotes := range names {
			slices.Sort(remotes)
			lines = append(lines, "git remote \""+remotes[0]+"\" is "+string(app))
			hints = append(hints, "choose one: -a "+string(app))
		}
		slices.Sort(lines)
		slices.Sort(hints)
		return inferred{}, cluster.Invalid("app", "the git remotes point to more than one app").
			Because("%s", strings.Join(lines, "\n")).WithHint(strings.Join(hints, "\n"))
	}
	for app, remotes := range names {
		slices.Sort(remotes)
		return t.byRemote(app, remotes[0], all[remotes[0]]), nil
	}
	return inferred{}, nil
}

// remoteRepository is the repository of a git URL ("https://host:7443/git/blog.git") of server; "" if it is none.
func remoteRepository(remote, server string) cluster.AppName {
	u, err := url.Parse(remote)
	if err != nil {
		return ""
	}
	s, err := url.Parse(server)
	if err != nil {
		return ""
	}
	// A context does not know its server's SSH port. A URL without a port is for the host's own sshd.
	overSSH := u.Scheme == "ssh" && u.User.Username() == "git" && u.Port() != "" && strings.EqualFold(u.Hostname(), s.Hostname())
	if !overSSH && (!strings.EqualFold(u.Host, s.Host) || u.Scheme != s.Scheme) {
		return ""
	}
	name, ok := strings.CutPrefix(u.Path, strings.TrimSuffix(s.Path, "/")+"/git/")
	name, hasSuffix := strings.CutSuffix(strings.TrimSuffix(name, "/"), ".git")
	if !ok || !hasSuffix || cluster.ValidateRepositoryName(cluster.AppName(name)) != nil {
		return ""
	}
	return cluster.AppName(name)
}

// WithoutPassword is a URL that may be shown.
func WithoutPassword(at string) string {
	u, err := url.Parse(at)
	if err != nil {
		return "an invalid URL"
	}
	return u.Redacted()
}

// Sanitised makes an app's name of a folder's.
func Sanitised(name string) cluster.AppName {
	var b strings.Builder
	for _, r := range strings.ToLower(name) {
		switch {
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9' && b.Len() > 0:
			b.WriteRune(r)
		case b.Len() > 0 && !strings.HasSuffix(b.String(), "-"):
			b.WriteByte('-')
		}
	}
	out := b.String()
	return cluster.AppName(strings.Trim(out[:min(len(out), 40)], "-"))
}

// ChooseApp is FindApp for commands that also accept the app as an argument.
func (in *Invocation) ChooseApp(ctx context.Context) error {
	name := in.Arg(0)
	if name == "" {
		return in.FindApp(ctx)
	}
	if flag := in.String("app"); flag != "" && flag != name {
		return cluster.Invalid("app", "two apps specified: %s and %s", name, flag).WithHint("specify only one")
	}
	if in.String("remote") != "" {
		return cluster.Invalid("app", "both an app and a git remote specified: %s and %s", name,
			format.OneLine(in.String("remote"))).WithHint("specify only one")
	}
	in.App, in.Source = cluster.AppName(name), "argument"
	return in.App.Validate()
}
