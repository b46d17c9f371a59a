package services

import (
	"embed"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/BurntSushi/toml"

	"paas/cluster"
	"paas/services/failover"
)

// files has one directory per kind. Its files are merged into one Recipe. The other files are for Recipe.Include.
//
//go:embed *.toml */*.toml
var files embed.FS

const (
	// PeerPassword is the config variable of a service that holds the password for replication. Apps never get it.
	PeerPassword = "PEER_PASSWORD"
	// StandbyVariable is set in a container that was placed on a standby's volume, and so must not make a new database.
	StandbyVariable = "PAAS_STANDBY"
)

// Recipe describes how to run one kind of database.
type Recipe struct {
	Kind string `toml:"-"`
	// Aliases are other common names of the kind.
	Aliases []string
	// Include names a file with scripts that several kinds share. Each {{NAME}} in them is replaced from Terms.
	Include string
	Terms   map[string]string
	// SmallestPlan names the first plan in which the server fits; "" if it fits in all.
	SmallestPlan string
	// Image is the official image, with {version} for one of Versions. The first of these is the default.
	Image    string
	Versions []string
	Port     int
	// Path is the folder of the data.
	Path string
	// Variable is set to URL in linked apps, with {user}, {password}, {host} and {database} filled in.
	Variable, URL string
	// WithoutTLS is appended to the URL of a release whose scripts are from before the recipe served TLS.
	WithoutTLS string
	// LimitsConnections is set if the start script applies $connections. Apps cannot use ReservedConnections of them.
	LimitsConnections   bool
	ReservedConnections int
	// Extensions can be installed on top of the official image.
	Extensions map[string]Extension
	// Settings are those that users can change. ManagedSettings has patterns for the names of those on which backups,
	// replication or logins depend. LocalChange follows the name of a setting that a client has changed.
	Settings                     map[string]Setting
	ManagedSettings, LocalChange string
	// Users alternate when the password is rotated. A single user has two passwords during the rotation.
	Users []string
	// MemberLogins is set if a standby does not replicate logins from its primary.
	MemberLogins bool
	// Signal stops the server without waiting for clients.
	Signal string
	// Every is the time between two full backups.
	Every time.Duration
	// VerbatimBackup is set if a restore writes a full backup to the volume as it is. A dump can be larger than its data.
	VerbatimBackup bool
	// Sync is set if commits can wait for a standby, and Cache if a full server can evict old data.
	Sync, Cache bool
	// Common comes before each of Scripts.
	Common  string
	Scripts map[Script]string

	programs sync.Map // caches the results of program by its argument
}

// Kinds lists the kinds that have a recipe, sorted.
func Kinds() []string {
	entries, _ := files.ReadDir(".") // the folder is part of the program
	var kinds []string
	for _, e := range entries {
		if e.IsDir() {
			kinds = append(kinds, e.Name())
		}
	}
	return kinds
}

// recipes reads all files once.
var recipes = sync.OnceValues(func() (all []*Recipe, err error) {
	for _, kind := range Kinds() {
		r := &Recipe{Kind: kind}
		parts, _ := files.ReadDir(kind) // embedded, so it cannot fail
		for _, part := range parts {
			if _, err := toml.DecodeFS(files, kind+"/"+part.Name(), r); err != nil {
				return nil, fmt.Errorf("read the recipe of %s: %w", kind, err)
			}
		}
		if err := r.include(); err != nil {
			return nil, fmt.Errorf("read the shared scripts of %s: %w", kind, err)
		}
		all = append(all, r)
	}
	return all, nil
})

// include adds the shared scripts and settings, and puts their common part before the recipe's own.
func (r *Recipe) include() error {
	if r.Include == "" {
		return nil
	}
	var shared Recipe
	if _, err := toml.DecodeFS(files, r.Include+".toml", &shared); err != nil {
		return err
	}
	r.Common = shared.Common + r.Common
	r.Settings, r.ManagedSettings = shared.Settings, shared.ManagedSettings
	for name, script := range shared.Scripts {
		for term, text := range r.Terms {
			script = strings.ReplaceAll(script, "{{"+term+"}}", text)
		}
		r.Scripts[name] = script
	}
	return nil
}

// Find returns the recipe of a kind, which callers must not modify. An unknown kind is an error of KindInvalid.
func Find(kind string) (*Recipe, error) {
	all, err := recipes()
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(r *Recipe) bool { return r.Kind == kind }); i >= 0 {
		return all[i], nil
	}
	fix := cluster.Fix{Text: "choose one of: " + strings.Join(Kinds(), ", ")}
	for _, r := range all {
		if slices.Contains(r.Aliases, strings.ToLower(kind)) {
			fix = cluster.NewFix("use "+r.Kind+", which is compatible", "paas databases create %s NAME", r.Kind)
		}
	}
	return nil, cluster.Invalid("service_kind", "unknown database kind").WithFixes(fix)
}

// Service describes a new service of a version; "" means the default. An unknown version is an error of KindInvalid.
func (r *Recipe) Service(version string) (cluster.Service, error) {
	if version == "" {
		version = r.Versions[0]
	}
	if !slices.Contains(r.Versions, version) {
		return cluster.Service{}, cluster.Invalid("service_version", "unsupported version of %s", r.Kind).
			WithHint("choose one of: " + strings.Join(r.Versions, ", "))
	}
	return cluster.Service{Kind: r.Kind, Version: version, Port: r.Port}, nil
}

// ImageOf returns the image of a version.
func (r *Recipe) ImageOf(version string) string {
	return strings.ReplaceAll(r.Image, "{version}", version)
}

// MainDatabase is the database that every service with named databases has.
const MainDatabase = "app"

// LinkedDatabase returns the full name of one of cluster.Link.Databases.
func LinkedDatabase(name string) string { return MainDatabase + "_" + name }

// Address holds the parts of a URL.
type Address struct {
	Host           cluster.Hostname
	User, Database string
	Password       cluster.Redacted
}

// URLAt returns the URL with which clients reach a service that runs p.
func (r *Recipe) URLAt(p cluster.Process, a Address) cluster.Redacted {
	url := r.URL
	if r.LacksTLS(p) {
		url += r.WithoutTLS
	}
	return cluster.Redacted(strings.NewReplacer("{host}", string(a.Host), "{user}", a.User, "{password}", a.Password.Reveal(),
		"{database}", a.Database).Replace(url))
}

// LacksTLS reports whether p is from before the recipe served TLS, so that its clients need a URL with WithoutTLS.
func (r *Recipe) LacksTLS(p cluster.Process) bool { return r.WithoutTLS != "" && !declares(p, "tls") }

// UserAfter returns the user for the next rotation after user, or the first user for "".
func (r *Recipe) UserAfter(user string) string {
	return r.Users[(slices.Index(r.Users, user)+1)%len(r.Users)]
}

const (
	// recoveryTime lets a database replay its log after a crash.
	recoveryTime = 30 * time.Minute
	// copyTime lets a standby copy its primary.
	copyTime = 24 * time.Hour
)

// Release returns the process table and the rollout of a service.
func (r *Recipe) Release(s cluster.Service, plan Plan) (map[cluster.ProcessType]cluster.Process, cluster.Rollout) {
	process := cluster.Process{Command: r.shell(s, supervisorOf(s), r.arguments(s, plan)...), Port: r.Port,
		MemoryBytes: plan.MemoryBytes, CPUMilli: plan.CPUMilli, CPUReserved: plan.CPUMilli != 0,
		StopGrace: failover.StopTime, Check: cluster.Check{Kind: cluster.CheckTCP, Boot: copyTime}}
	processes := map[cluster.ProcessType]cluster.Process{s.Process(): process}
	if r.Has(Follow) {
		processes[s.Standby()] = process
	}
	return processes, cluster.Rollout{Deadline: failover.StopTime + recoveryTime}
}

// The options of a release. They are arguments of its command, so that they follow rollbacks and failed rollouts.
const connectionsOption, extensionsOption = "connections=", "extensions="

// arguments returns the arguments of the supervisor: the memory in MiB, the connection limit, and then the options.
func (r *Recipe) arguments(s cluster.Service, plan Plan) []string {
	args := []string{strconv.FormatInt(plan.MemoryBytes>>20, 10)}
	if r.LimitsConnections {
		args = append(args, strconv.Itoa(plan.ConnectionLimit()))
	}
	if plan.Connections != 0 {
		args = append(args, connectionsOption+strconv.Itoa(plan.Connections))
	}
	if len(s.Extensions) > 0 {
		args = append(args, extensionsOption+strings.Join(s.Extensions, ","))
	}
	for _, name := range slices.Sorted(maps.Keys(s.StartSettings)) {
		args = append(args, cluster.StartSettingPrefix+name+"="+s.StartSettings[name])
	}
	return args
}

// option returns the value of an option of a service's process; "" if it is not set.
func option(p cluster.Process, name string) string {
	for _, arg := range p.Command {
		if value, ok := strings.CutPrefix(arg, name); ok {
			return value
		}
	}
	return ""
}

// Outdated reports whether a release of a service has the scripts of another version of paas, or lacks an extension.
func (r *Recipe) Outdated(s cluster.Service, release *cluster.Release) bool {
	current, _ := r.Release(s, PlanOf(s, release))
	return !slices.Equal(current[s.Process()].Command, release.Processes[s.Process()].Command)
}
