package server

import (
	"cmp"
	"encoding/base64"
	"log/slog"
	"maps"
	"net"
	"net/mail"
	"net/netip"
	"net/url"
	"os"
	"strconv"
	"strings"

	"paas/api/mesh"
	"paas/builder"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/identity/release"
	"paas/server/control/settings"
	"paas/server/deploy"
	"paas/telemetry"
)

// Config describes one server.
type Config struct {
	// Dir holds everything that must survive a restart; it is made (0700) if it is missing.
	Dir string
	// Listen is the one port between hosts: API, git and sessions. Port 0 picks a free one.
	Listen string
	// SSH is the address for git over SSH; "" turns it off.
	SSH string
	// Advertise is the IP address that other hosts and people reach the server at;
	// "" means Listen's, or the host's first one if Listen is for all of them.
	Advertise string
	// Names are host names and IP addresses beside the host's own that people reach the
	// server at: its certificate is good for them, too.
	Names []string
	// Alone says that no other host can join while this process runs: Raft opens no
	// door, and no join string is made ("paas up", or an address on loopback).
	Alone bool
	// Zone and Name are the host's, for people and placement; "" means "default"
	// and the host name.
	Zone, Name string
	// Domain is where apps live: NAME.DOMAIN. It counts on first start only; "" means localhost.
	Domain cluster.Hostname
	// RegistryAddr is the registry's loopback address; "" means a port that is chosen once.
	RegistryAddr string
	// BuildNetwork is the network of builds; "" means the engine's bridge.
	BuildNetwork string
	// BuildLimits bound builds where no setting does; zero fields are the builder's defaults.
	BuildLimits builder.Limits
	// Binary is the path of the paas executable, which is static sites' file server
	// and git's hook; "" means the running one.
	Binary  string
	Version string
	// ReleaseKeys may sign the releases of rolling upgrades.
	ReleaseKeys []release.Key
	// Telemetry is the command of the process that keeps measurements, and what it should
	// stay below; without a command this server keeps none.
	Telemetry       []string
	TelemetryMemory int64 // the most that it may use, in bytes
	// ACME, Settings and the public ports seed the cluster settings; see setting.Seed.
	ACME     mesh.ACMESettings
	Settings setting.Values
	// PublicHTTP and PublicHTTPS are the router's ports in URLs; 0 means 80 and 443.
	PublicHTTP, PublicHTTPS int
	// PlainLoopback says that the router answers private names without TLS on connections that
	// never leave this host: apps' addresses begin with http then.
	PlainLoopback bool
	Logger        *slog.Logger
	// Overrides is zero except in tests.
	Overrides Overrides
}

// seeds returns the cluster settings that c names.
func (c Config) seeds() setting.Values {
	v := c.ACME.Values()
	v[setting.ACMECA] = setting.Certificates(c.ACME.CA)
	v[setting.HTTPPort], v[setting.HTTPSPort] = strconv.Itoa(c.PublicHTTP), strconv.Itoa(c.PublicHTTPS)
	maps.Copy(v, c.Settings)
	return v
}

func (c Config) openPort() (net.Listener, error) {
	if c.Overrides.Listen != nil {
		return c.Overrides.Listen("tcp", c.Listen)
	}
	return net.Listen("tcp", c.Listen)
}

// stores makes what runs the process that keeps measurements; nil without one.
func (c Config) stores(l layout) (*telemetry.Process, error) {
	if len(c.Telemetry) == 0 {
		return nil, nil
	}
	return telemetry.New(telemetry.Config{Command: c.Telemetry, Dir: l.telemetry(), MemoryBytes: c.TelemetryMemory, Logger: c.Logger.With("component", "telemetry")})
}

// complete fills in defaults and checks what a person typed.
func (c Config) complete() (Config, error) {
	if c.Dir == "" {
		return c, cluster.Invalid("data", "no data directory was given").WithHint("set one with: --data DIR")
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	c.Listen = cmp.Or(c.Listen, "127.0.0.1:7443")
	c.Domain = cmp.Or(c.Domain, "localhost")
	c.Zone = cmp.Or(c.Zone, "default")
	if c.Name == "" {
		c.Name = DefaultName("server")
	}
	if c.Overrides.Images == nil {
		c.Overrides.Images = func(b builder.Config) (deploy.Images, error) { return builder.New(b) }
	}
	if c.Binary == "" {
		exe, err := os.Executable()
		if err != nil {
			return c, err
		}
		c.Binary = exe
	}
	c.PublicHTTP = cmp.Or(c.PublicHTTP, 80)
	c.PublicHTTPS = cmp.Or(c.PublicHTTPS, 443)
	return c, c.check()
}

// Validate reports what in c nobody can have meant. It looks at nothing but c.
func (c Config) Validate() error {
	_, err := c.complete()
	return err
}

// PublicIP is where other hosts and people reach the server.
func (c Config) PublicIP() (netip.Addr, error) {
	ip, _, err := addresses(c.Listen, c.Advertise)
	return ip, err
}

// networkRE is what Docker Engine calls its networks.
var networkRE = cluster.Pattern(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`)

func (c Config) check() error {
	if _, err := cluster.ParseAddress("listen", c.Listen); err != nil {
		return err
	}
	if _, err := cluster.ParseAddress("ssh", c.SSH); err != nil && c.SSH != "" {
		return err
	}
	if c.Advertise != "" && net.ParseIP(c.Advertise) == nil {
		return cluster.Invalid("advertise", "--advertise is not an IP address").
			WithHint("use the address at which other nodes reach this one: --advertise 192.0.2.10")
	}
	for _, name := range c.Names {
		if net.ParseIP(name) == nil && cluster.Hostname(name).Validate() != nil {
			return cluster.Invalid("tls-san", "--tls-san %.80q is not a domain or an IP address", name).
				WithHint("use the host of the URL that clients connect to: --tls-san paas.example.com")
		}
	}
	if c.Domain != "localhost" {
		if err := c.Domain.Validate(); err != nil {
			return err
		}
	}
	if c.BuildNetwork != "" && !networkRE().MatchString(c.BuildNetwork) {
		return cluster.Invalid("build_network", "--build-network %.60q is not a valid network name", c.BuildNetwork).WithHint("list them with: docker network ls")
	}
	if c.RegistryAddr != "" {
		if ap, err := cluster.ParseAddress("registry", c.RegistryAddr); err != nil {
			return err
		} else if !ap.Addr().IsLoopback() {
			return cluster.Invalid("registry", "the registry cannot listen on %s", ap).Because("only Docker on this host may reach it").
				WithHint("choose a loopback address: --registry 127.0.0.1:5000")
		}
	}
	if err := checkACME(c.ACME); err != nil {
		return err
	}
	if err := cluster.ValidateLine("node name", c.Name); err != nil {
		return err
	}
	return cluster.ValidateLabel("zone", c.Zone)
}

func checkACME(a mesh.ACMESettings) error {
	if a.Email != "" {
		if m, err := mail.ParseAddress(a.Email); err != nil || m.Address != a.Email {
			return cluster.Invalid("acme_email", "--acme-email %.60q is not an email address", a.Email).WithHint("use a plain address: --acme-email ops@example.com")
		}
	}
	if _, err := netip.ParseAddrPort(a.Resolver); err != nil && a.Resolver != "" {
		return cluster.Invalid("acme_resolver", "--acme-resolver %.60q is not a valid DNS server address", a.Resolver).WithHint("use an IP address: --acme-resolver 192.0.2.53")
	}
	if a.Second.Directory != "" && a.Directory == "" {
		return cluster.Invalid("acme_second", "--acme-second requires a primary CA").WithHint("configure the primary CA too: --acme-email ops@example.com")
	}
	if err := checkAuthority("acme-directory", "acme-eab", mesh.ACMEAuthority{Directory: a.Directory, KeyID: a.KeyID, MACKey: a.MACKey}); err != nil {
		return err
	}
	return checkAuthority("acme-second", "acme-second-eab", a.Second)
}

// checkAuthority names the flags that its parts came from.
func checkAuthority(directory, account string, a mesh.ACMEAuthority) error {
	if a.Directory != "" {
		if u, err := url.Parse(a.Directory); err != nil || u.Scheme != "https" || u.Hostname() == "" {
			return cluster.Invalid(strings.ReplaceAll(directory, "-", "_"), "--%s %.60q is not a valid URL", directory, a.Directory).WithHint("for example: https://acme.example.com/directory")
		}
	}
	if (a.KeyID == "") != (a.MACKey == "") {
		return cluster.Invalid("acme_eab", "the CA's external account binding is incomplete").
			WithHint("set both: --" + account + "-kid ID --" + account + "-key FILE")
	}
	if _, err := base64.RawURLEncoding.DecodeString(a.MACKey.Reveal()); err != nil {
		return cluster.Invalid("acme_eab", "the CA's external account binding key is not valid").Because("it is not base64").
			WithHint("copy it exactly as the CA shows it, without quotes")
	}
	return nil
}

// DefaultName derives a node's name from the host name. It returns role if the host has none.
func DefaultName(role string) string {
	name, err := os.Hostname()
	if err != nil || name == "" {
		return role
	}
	name, _, _ = strings.Cut(name, ".")
	return strings.ToLower(name)
}

// openImages makes the builder and the registry.
func (s *Server) openImages(c Config) (err error) {
	secret := s.Sealer.NewMAC()
	secret.Write([]byte("build cache"))
	s.images, err = c.Overrides.Images(builder.Config{Dir: s.layout.dir, Cluster: s.trust.settings.ID, Registry: builder.RegistryConfig{Addr: c.RegistryAddr},
		Sources: mesh.NewImageSource(s.peers.Transport(), s.NearestServers), Network: c.BuildNetwork, Binary: c.Binary, Logger: c.Logger,
		CacheSecret: cluster.Redacted(secret.Sum(nil)),
		Limits:      c.BuildLimits, AdjustLimits: func(own builder.Limits) builder.Limits {
			return settings.BuildLimits(own, s.EffectiveSettings(s.Store.State()))
		}})
	return err
}
