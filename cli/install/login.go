package install

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"paas/cli/auth"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/service"
	"paas/cluster"
)

// loggedIn returns the CA fingerprints of the contexts that have a token.
func loggedIn(in *command.Invocation) (fingerprints []string) {
	files, err := command.OpenSettings(in.Env)
	if err != nil {
		return nil
	}
	for _, name := range in.ContextNames() {
		if t, err := files.Lookup(name); err == nil && t.Token != "" {
			if fingerprint, err := command.FingerprintOf(t.CA); err == nil {
				fingerprints = append(fingerprints, fingerprint)
			}
		}
	}
	return fingerprints
}

// summary is the JSON output of "paas install".
type summary struct {
	Steps   []string `json:"steps"`
	Name    string   `json:"name"`
	Role    string   `json:"role"`
	Version string   `json:"version"`
	Domain  string   `json:"domain,omitempty"`
	// Context is set after a login, and Dashboard then signs a browser in once.
	Context   string `json:"context,omitempty"`
	Dashboard string `json:"dashboard,omitempty"`
}

// finish logs in to a new cluster, checks the ports that the installation has opened, and prints the result.
func finish(ctx context.Context, in *command.Invocation, r *service.Request, result *service.Result, j *joiner) error {
	n := result.Node
	s := summary{Steps: result.Steps, Name: n.Name, Role: n.Role, Version: n.Version, Domain: n.Domain}
	closed := filteredPorts(ctx, r.PublicName, slices.Collect(maps.Keys(r.Filtered)))
	for _, port := range slices.Sorted(maps.Keys(closed)) {
		e := service.ClosedPort(r.PublicName, port, closed[port])
		return e.WithHint("paas is installed and running; to finish, run this command again after you\n" + e.Hint)
	}
	if n.Token != "" && !r.NoLogin { // an older paas on the host ignores NoLogin
		if err := login(ctx, in, r, n, &s); err != nil {
			e := display.AsError(err)
			return e.WithHint(strings.TrimSpace(e.Hint + "\npaas is installed and running; to log in, run this command again"))
		}
	}
	return in.Print(s, func(o *display.Output) {
		unchanged := ""
		if len(s.Steps) == 0 {
			unchanged = "; nothing was changed"
		}
		o.Done("%s %s runs paas %s%s", s.Role, s.Name, s.Version, unchanged)
		if j.client != nil && s.Version != j.version {
			o.Warnf("the cluster's leader runs %s; to bring all nodes to one version: paas cluster upgrade", j.version)
		}
		switch {
		case s.Context != "":
			o.Done("logged in on context %s", s.Context)
			o.Printf("  Apps       https://APP.%s\n  Dashboard  %s\n", s.Domain, s.Dashboard)
			o.Notef("  The link signs you in once, within 10 minutes. Expect a certificate warning.\n")
			if r.Restore != nil {
				printAfterRestore(o, s.Domain)
				return
			}
			o.Next("paas sample hello && cd hello && paas apps create && git push paas main")
		case r.Join != "" && len(s.Steps) > 0:
			o.Next("paas nodes")
		}
	})
}

// login exchanges the node's one-time token, and saves the context.
func login(ctx context.Context, in *command.Invocation, r *service.Request, n *service.Node, s *summary) error {
	files, err := command.OpenSettings(in.Env)
	if err != nil { // as under cloud-init
		in.Out.Warnf("not logged in, because HOME is not set; the login command is in: journalctl -u paas")
		return nil
	}
	ip, port, err := net.SplitHostPort(n.Address)
	if err != nil {
		return err
	}
	address := cmp.Or(r.PublicName, ip)
	t := &command.Target{Name: cmp.Or(in.String("context"), strings.ReplaceAll(address, ":", "-")),
		Server: "https://" + net.JoinHostPort(address, port), CA: n.CA, Token: cluster.Redacted(n.Token)}
	if _, err := auth.SaveLogin(ctx, in, t); err != nil {
		return err
	}
	if r.Restore != nil {
		if err := followRestore(files, t); err != nil {
			return err
		}
	}
	client, err := t.Client(in.Version)
	if err != nil {
		return err
	}
	link, err := client.CreateLoginLink(ctx)
	if err != nil {
		return err
	}
	dashboard, err := url.Parse(link.URL)
	if err != nil {
		return err
	}
	if dashboard.Host == n.Address { // which may be private
		dashboard.Host = net.JoinHostPort(address, port)
	}
	s.Context, s.Dashboard = t.Name, dashboard.String()
	return nil
}
