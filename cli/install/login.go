package install

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"net/url"
	"strings"

	"paas/cli/auth"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/host"
	"paas/cli/service"
	"paas/cluster"
	"paas/cluster/hostnet"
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
	// Checks lists the tests of the host that passed or gave a warning.
	Checks []display.Finding `json:"checks,omitempty"`
	// Context is set after a login, and Dashboard then signs a browser in once.
	Context   string `json:"context,omitempty"`
	Dashboard string `json:"dashboard,omitempty"`
	// Invitation is the link with which the user of --reset-login chooses new credentials.
	Invitation string `json:"invitation,omitempty"`

	fallback string // a private address that serves Dashboard too
}

// finish tests the host, logs in to a new cluster, and prints the result.
func finish(ctx context.Context, in *command.Invocation, r *service.Request, result *service.Result, j *joiner) error {
	n := result.Node
	s := summary{Steps: result.Steps, Name: n.Name, Role: n.Role, Version: n.Version, Domain: n.Domain}
	if r.Join == "server" && n.Servers == 2 {
		host.WarnTwoServers(in.Out)
	}
	v := &verification{in: in, request: r, result: result}
	if r.Restore == nil && !r.NoLogin {
		if err := followAddress(ctx, v); err != nil {
			return err
		}
	}
	if e := v.run(ctx); e != nil {
		return e.WithHint(e.Hint + "\npaas is installed and running; to finish, run this command again")
	}
	s.Checks = v.findings
	if n.Token != "" && !r.NoLogin { // an older paas on the host ignores NoLogin
		if err := login(ctx, v, &s); err != nil {
			e := display.AsError(err)
			return e.WithHint(strings.TrimSpace(e.Hint + "\npaas is installed and running; to log in, run this command again"))
		}
	}
	if in.IsSet("reset-login") {
		if err := resetLogin(ctx, in, &s); err != nil {
			return err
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
		case s.Invitation != "":
			o.Done("logged in on context %s; %s can choose a new password with this link, once:", s.Context, in.String("reset-login"))
			o.Printf("%s\n", s.Invitation)
		case s.Context != "":
			o.Done("logged in on context %s", s.Context)
			o.Printf("  Apps       https://APP.%s\n  Dashboard  %s\n", s.Domain, s.Dashboard)
			o.Notef("  The link signs you in once, within 10 minutes. Without a public certificate, expect a warning.\n")
			if s.fallback != "" {
				o.Notef("  If %s does not work yet, replace it with %s, from within the host's network.\n", s.Domain, s.fallback)
			}
			if r.Restore != nil {
				printNewAddress(o, s.Domain)
				o.Next("paas events --all")
				return
			}
			o.Next("paas sample hello && cd hello && paas apps create && git push paas main")
		case r.Join != "" && len(s.Steps) > 0:
			o.Next("paas nodes")
		}
	})
}

// login exchanges the node's one-time token, and saves the context.
func login(ctx context.Context, v *verification, s *summary) error {
	in, r, n := v.in, v.request, v.result.Node
	files, err := command.OpenSettings(in.Env)
	if err != nil { // as under cloud-init
		in.Out.Warnf("not logged in, because HOME is not set; the login command is in: journalctl -u paas")
		return nil
	}
	ip, port, err := net.SplitHostPort(n.Address)
	if err != nil {
		return err
	}
	address := v.address()
	t := &command.Target{Name: cmp.Or(in.String("context"), strings.ReplaceAll(address, ":", "-")),
		Server: v.apiURL(), CA: n.CA, Token: cluster.Redacted(n.Token)}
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
	direct, untested := net.JoinHostPort(address, port), dashboard.Hostname() == n.Domain && !v.domainWorks
	if own, _ := netip.ParseAddr(ip); untested && r.PublicName == "" && !hostnet.IsPublic(own) {
		s.fallback = direct // only the domain can work from outside
	} else if untested || dashboard.Host == n.Address {
		dashboard.Scheme, dashboard.Host = "https", direct
	}
	s.Context, s.Dashboard = t.Name, dashboard.String()
	return nil
}
