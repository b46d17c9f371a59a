//go:build linux

package host

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"paas/agent"
	"paas/api"
	"paas/api/mesh"
	"paas/cli/command"
	"paas/cli/service"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/setting"
	"paas/identity"
	"paas/server"
)

func runServer(ctx context.Context, in *command.Invocation) error {
	logger, err := newLogger(in)
	if err != nil {
		return err
	}
	ports := inheritPorts(in.Env, withWildcardHost(in.String("http")), withWildcardHost(in.String("https")))
	cfg, router, err := serverConfig(in, ports, logger)
	if err != nil {
		return err
	}
	offered, err := offeredPorts(in)
	if err != nil {
		return err
	}
	join, err := joinString(in)
	if err != nil {
		return err
	}
	if cfg.SSH, err = sshAddress(in); err != nil {
		return err
	}
	if err := errors.Join(cfg.Validate(), checkAdvertised(cfg.Advertise, join), checkRestore(in, join),
		checkIgnored(in.StringSlice("ignore-cluster")...)); err != nil {
		return err
	}
	if err := engineFor(ctx, in, cfg.Dir); err != nil {
		return err // images are built here even without apps
	}
	share, err := checkedShare(ctx, in)
	if err != nil {
		return err
	}
	warnGit(ctx, in)
	goFirst()
	lock, err := restoreAndLock(ctx, in, cfg.Dir)
	if err != nil {
		return err
	}
	defer lock.Release()
	if err := joinServer(ctx, in, cfg, join); err != nil {
		return err
	}
	if cfg.Alone, err = isLoopbackOnly(cfg); err != nil {
		return err
	}
	life, err := newLifecycle(in, cfg.Dir, cfg.ReleaseKeys, ports, logger)
	if err != nil {
		return err
	}
	h, err := newHost(cfg, router, readPlacing(in), offered, share, life.upgrader)
	if err != nil {
		return err
	}
	return serveHost(ctx, in, cfg, router, h, life)
}

// serveHost records a server's process in its data directory, and runs it.
func serveHost(ctx context.Context, in *command.Invocation, cfg server.Config, router *agent.RouterConfig, h *host,
	life *lifecycle) error {
	r := &command.UpRecord{Cluster: h.server.ClusterID(), Version: in.Version, HTTP: router.HTTP, HTTPS: router.HTTPS,
		Listen: h.server.Addr().String(),
		Domain: cfg.Domain, Data: cfg.Dir, PID: os.Getpid(), Began: command.ProcessStart(os.Getpid())}
	if err := r.Write(cfg.Dir); err != nil { // so that "down --purge" knows what to remove
		return errors.Join(err, h.server.Close())
	}
	life.describe = func(ctx context.Context, q service.ConsoleQuery) service.Node {
		n := service.Node{Name: cmp.Or(cfg.Name, server.DefaultName("server")), Role: "server", Version: in.Version, Address: h.server.Address(),
			Domain: string(h.server.Store.State().Settings().Domain), CA: h.server.CAPEM(),
			Cluster: r.Cluster, Servers: len(slices.Collect(h.server.Store.State().Servers())), HTTP: r.HTTP, HTTPS: r.HTTPS,
			Essential: isEssential(h.server.Store.State(), h.server.Self)}
		if q.Login {
			var err error
			if n.Token, err = h.server.InstallerToken(ctx); err != nil {
				life.log.Warn("login for paas install not created", "err", err)
			}
		}
		return n
	}
	return life.run(ctx, h.agent, func(ctx context.Context, ready func() error) error {
		return h.run(ctx, func(ctx context.Context) error {
			if err := printFirstLogin(ctx, in, h); cluster.KindOf(err) == cluster.KindUnavailable { // its router must keep serving
				life.log.Warn("first login not created; the next leader that starts prints one if it is needed", "err", err)
			} else if err != nil {
				return err
			}
			return ready()
		})
	})
}

// joinServer joins this host to a cluster if --join is set and it belongs to none.
func joinServer(ctx context.Context, in *command.Invocation, cfg server.Config, j *identity.JoinString) error {
	joins, err := needsJoin(in, j, cfg.Dir, identity.RoleServer)
	if err != nil || !joins {
		return err
	}
	ip, err := cfg.PublicIP()
	if err != nil {
		return err
	}
	if err := checkJoin(j, ip); err != nil {
		return err
	}
	if cfg.RegistryAddr != "" {
		if err := CheckFree("registry", cfg.RegistryAddr); err != nil {
			return err
		}
	}
	warnElsewhere(in, ip)
	in.Out.Notef("Joining the cluster at %s …\n", strings.Join(j.Addresses, ", "))
	r, err := server.Join(ctx, cfg, *j)
	if err != nil {
		return err
	}
	if servers := slices.DeleteFunc(slices.Clone(r.Members), func(m cluster.Member) bool { return !m.Server }); len(servers) == 2 {
		WarnTwoServers(in.Out)
	}
	return warnNamesake(in, r, cfg.Dir)
}

// checkAdvertised rejects an --advertise address that other hosts cannot reach. A single server may use loopback, as
// "paas up" does.
func checkAdvertised(text string, j *identity.JoinString) error {
	ip, err := netip.ParseAddr(text)
	if text == "" || err != nil || j == nil && ip.IsLoopback() {
		return nil //nolint:nilerr // server.Config.Validate says what is no address
	}
	return checkReachable(ip)
}

// isLoopbackOnly reports whether the server advertises an address that no other host can reach. That is an error if the
// cluster has other hosts.
func isLoopbackOnly(cfg server.Config) (bool, error) {
	listen, err := cluster.ParseAddress("listen", cfg.Listen)
	if err != nil {
		return false, err
	}
	ip, err := cfg.PublicIP()
	if err != nil || !ip.IsLoopback() || cfg.Advertise == "" && listen.Addr().IsUnspecified() {
		return false, err // the last: the host's network is not there yet
	}
	n, err := loadNode(cfg.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	others, err := server.Others(cfg.Dir, n.ID)
	if err == nil && len(others) > 0 {
		err = checkReachable(ip)
	}
	return true, err
}

// serverConfig builds the configuration of server and router from the flags.
func serverConfig(in *command.Invocation, kept *portStore, logger *slog.Logger) (server.Config, *agent.RouterConfig, error) {
	fail := func(err error) (server.Config, *agent.RouterConfig, error) { return server.Config{}, nil, err }
	if in.String("data") == "" {
		return fail(cluster.Invalid("data", "no data directory specified").
			WithHint("specify one: paas server --data /var/lib/paas"))
	}
	if err := command.ValidatePath("data", in.String("data")); err != nil {
		return fail(err)
	}
	dir, err := filepath.Abs(in.String("data"))
	if err != nil {
		return fail(err)
	}
	exe, err := executable()
	if err != nil {
		return fail(err)
	}
	acme, err := acmeSettings(in)
	if err != nil {
		return fail(err)
	}
	limits, seeds, err := seedFlags(in)
	if err != nil {
		return fail(err)
	}
	trusted, err := trustedProxies(in)
	if err != nil {
		return fail(err)
	}
	addrs, ports, err := serverAddresses(in, kept)
	if err != nil {
		return fail(err)
	}
	http3, err := useHTTP3(in, addrs["https"])
	if err != nil {
		return fail(err)
	}
	domain, err := api.ParseHost(in.String("domain"))
	if err != nil {
		return fail(err)
	}
	cfg := server.Config{Dir: dir, Listen: addrs["listen"], Advertise: in.String("advertise"),
		Names: lowerAll(in.StringSlice("tls-san")), Zone: in.String("zone"), Name: in.String("name"),
		Domain: domain, RegistryAddr: in.String("registry"), BuildNetwork: in.String("build-network"), BuildLimits: limits, Settings: seeds,
		Binary: exe, Version: in.Version, ACME: acme, PublicHTTP: ports["http"], PublicHTTPS: ports["https"], Logger: logger}
	addTelemetry(in, &cfg)
	if cfg.ReleaseKeys, err = releaseKeys(in); err != nil {
		return fail(err)
	}
	router, err := withEntryFlags(in, &agent.RouterConfig{HTTP: addrs["http"], HTTPS: addrs["https"], HTTP3: http3,
		Trusted: trusted, Listen: kept.listen})
	return cfg, router, err
}

// serverAddresses returns the addresses of the API and the router, and their ports, by flag. All of them are free.
func serverAddresses(in *command.Invocation, kept *portStore) (addrs map[string]string, ports map[string]int, err error) {
	if err := checkDistinct(in.String, serverPortFlags()...); err != nil {
		return nil, nil, err
	}
	addrs, ports = map[string]string{}, map[string]int{}
	for _, flag := range []string{"listen", "http", "https"} {
		addrs[flag] = withWildcardHost(in.String(flag))
		ap, err := cluster.ParseAddress(flag, addrs[flag])
		if err != nil {
			return nil, nil, err
		}
		if err := kept.free(flag, addrs[flag]); err != nil {
			return nil, nil, err
		}
		ports[flag] = int(ap.Port())
	}
	return addrs, ports, nil
}

// lowerAll returns names in lower case, as in certificates.
func lowerAll(names []string) (out []string) {
	for _, n := range names {
		out = append(out, strings.ToLower(n))
	}
	return out
}

// withWildcardHost completes ":443" with every IPv4 address of the host; others write
// "[::]:443".
func withWildcardHost(addr string) string {
	if strings.HasPrefix(addr, ":") {
		return "0.0.0.0" + addr
	}
	return addr
}

func acmeSettings(in *command.Invocation) (mesh.ACMESettings, error) {
	a := mesh.ACMESettings{Directory: in.String("acme-directory"), Email: in.String("acme-email"),
		Resolver: in.String("acme-resolver")}
	if ip, err := netip.ParseAddr(a.Resolver); err == nil {
		a.Resolver = netip.AddrPortFrom(ip, 53).String()
	}
	if a.Directory == "" && a.Email != "" {
		a.Directory = setting.LetsEncrypt
	}
	if file := in.String("acme-ca"); file != "" {
		data, err := os.ReadFile(file)
		if err != nil {
			return a, cluster.Invalid("acme-ca", "cannot read %s", file).Because("%v", err)
		}
		a.CA = command.DecodeText(data)
	}
	a.Profile, a.Second.Directory = in.String("acme-profile"), in.String("acme-second")
	var err error
	if a.Profile != "" {
		if err = cluster.ValidateLabel("acme-profile", a.Profile); err != nil {
			return a, err
		}
	}
	if a.KeyID, a.MACKey, err = boundAccount(in, "acme-eab", "PAAS_ACME_EAB_KEY"); err == nil {
		a.Second.KeyID, a.Second.MACKey, err = boundAccount(in, "acme-second-eab", "PAAS_ACME_SECOND_EAB_KEY")
	}
	return a, err
}

// boundAccount reads the ACME external account binding from the flags that begin with name.
func boundAccount(in *command.Invocation, name, variable string) (id string, key cluster.Redacted, _ error) {
	if id = in.String(name + "-kid"); id != "" {
		key = cluster.Redacted(in.Env(variable))
	}
	if file := in.String(name + "-key"); file != "" {
		data, err := os.ReadFile(file)
		if err != nil {
			return "", "", cluster.Invalid(name+"-key", "cannot read the file given in --%s-key", name).
				WithHint("pass a file, which hides the key from other users, or set " + variable +
					" to the key itself")
		}
		key = cluster.Redacted(command.DecodeText(data))
	}
	// Authorities print the key in either alphabet of base64, with or without padding.
	return id, cluster.Redacted(strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(strings.TrimSpace(key.Reveal()))), nil
}

// printFirstLogin shows the first admin's login on the console, until there is an admin.
func printFirstLogin(ctx context.Context, in *command.Invocation, h *host) error {
	token, err := h.server.OneTimeToken(ctx)
	if err != nil || token == "" {
		return err
	}
	fingerprint, err := command.FingerprintOf(h.server.CAPEM())
	if err != nil {
		return err
	}
	link, err := h.server.LoginLink(ctx)
	if err != nil {
		return err
	}
	if path, found := strings.CutPrefix(link, h.server.HomeURL(h.server.Store.State())+"/"); found { // DNS may not be set up yet
		link = h.server.ServerURL() + "/" + path
	}
	in.Out.Printf("\n"+
		"  Log in from any machine with the paas CLI (works once, expires in 24 hours):\n"+
		"\n"+
		"    paas login %s --ca-fingerprint %s --token %s\n"+
		"\n",
		h.server.ServerURL(), fingerprint, token)
	in.Out.Printf("  Or open the dashboard (works once, expires in 24 hours; expect a certificate warning):\n\n    %s\n\n", link)
	return showJoins(ctx, in, h)
}

// showJoins shows how other hosts join, while this one is alone.
func showJoins(ctx context.Context, in *command.Invocation, h *host) error {
	forServer, forAgent, err := h.server.FirstJoins(ctx)
	if err != nil || forServer == nil {
		return err
	}
	in.Out.Printf("  Add nodes with these commands (each works once and expires in 1 hour; for more, run paas join "+
		"create):\n"+
		"\n"+
		"    %s\n"+
		"\n"+
		"    %s\n"+
		"\n",
		joinCommand(&forServer.Join, format.ShellQuote(forServer.Text)),
		joinCommand(&forAgent.Join, format.ShellQuote(forAgent.Text)))
	return nil
}
