package install

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"paas/cli/command"
	"paas/cli/service"
	"paas/cluster"
)

// reachTime is how long a server may take to respond at an address.
const reachTime = 5 * time.Second

// apiURL returns where this machine should reach the API of the node.
func (v *verification) apiURL() string {
	if _, port, err := net.SplitHostPort(v.result.Node.Address); err == nil && v.fromOutside() {
		return "https://" + net.JoinHostPort(v.address(), port)
	}
	return "https://" + v.result.Node.Address // a host behind NAT may be unable to reach its own public address
}

// followAddress points the cluster's contexts to the server if they reach it there, and no longer at their own addresses.
func followAddress(ctx context.Context, v *verification) error {
	in, now := v.in, &command.Target{Server: v.apiURL(), CA: v.result.Node.CA}
	files, err := command.OpenSettings(in.Env)
	if err != nil || now.CA == "" || v.request.Join != "" {
		return nil
	}
	for _, name := range in.ContextNames() {
		old, err := files.Lookup(name)
		if err != nil || old.Data != "" || old.Server == now.Server || !files.SameCluster(name, now) {
			continue
		}
		now.Token = old.Token
		if responds(ctx, in, old) || !responds(ctx, in, now) {
			continue
		}
		if err := files.Change(func(f *command.ContextFile, _ *command.CredentialFile) error {
			former := slices.DeleteFunc(append(f.Context[name].Former, old.Server), func(s string) bool { return s == now.Server })
			f.Context[name] = command.ContextRecord{Server: now.Server, Former: former}
			return nil
		}); err != nil {
			return err
		}
		in.Out.Notef("Context %s now uses %s.\n", name, strings.TrimPrefix(now.Server, "https://"))
		printNewAddress(in.Out, v.result.Node.Domain)
	}
	return nil
}

func responds(ctx context.Context, in *command.Invocation, t *command.Target) bool {
	ctx, cancel := context.WithTimeout(ctx, reachTime)
	defer cancel()
	client, err := t.Client(in.Version)
	if err == nil {
		_, err = client.Status(ctx)
	}
	return err == nil || cluster.KindOf(err) == cluster.KindForbidden
}

// checkResetLogin refuses --reset-login unless the command will log in to an existing cluster.
func checkResetLogin(in *command.Invocation, r *service.Request, t target) error {
	switch {
	case !in.IsSet("reset-login"):
		return nil
	case r.NoLogin || r.Join != "" || r.DryRun:
		return cluster.Invalid("arguments", "--reset-login cannot be combined with --no-login, --join or --dry-run").WithoutFlag("reset-login")
	case !t.installed() && r.Restore == nil:
		return cluster.Conflict("install", "no login was reset").Because("paas is not installed on %s", t.name()).
			WithFix("name the server", "paas install USER@HOST --reset-login NAME")
	}
	r.Skip = append(r.Skip, service.CheckDNS, service.CheckDisk, service.CheckContainers) // another fault must not keep root out
	return cluster.UserName(in.String("reset-login")).Validate()
}

// resetLogin resets a user's credentials with the login of s, and adds the link for new ones to s.
func resetLogin(ctx context.Context, in *command.Invocation, s *summary) error {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return err
	}
	if s.Context == "" {
		return cluster.Conflict("install", "no login was reset").Because("%s is not the leader, which alone can log root in", s.Name).
			WithFix("try the other servers", "paas install USER@HOST --reset-login NAME")
	}
	t, err := files.Lookup(s.Context)
	if err != nil {
		return err
	}
	client, err := t.Client(in.Version)
	if err != nil {
		return err
	}
	link, err := client.ResetLogin(ctx, cluster.UserName(in.String("reset-login")))
	if err == nil {
		s.Invitation = link.URL
	}
	return err
}
