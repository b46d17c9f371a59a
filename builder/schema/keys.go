package schema

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
)

// Type is the type of a key's value.
type Type string

// The types, named as in the reference.
const (
	String    Type = "string"
	Integer   Type = "integer"
	Number    Type = "number"
	Boolean   Type = "boolean"
	Duration  Type = "duration"
	Size      Type = "size"
	Cores     Type = "cores"
	Percent   Type = "percent"
	List      Type = "list of strings"
	Variables Type = "table of strings"
	Table     Type = "table"
	Shorthand Type = "string or table" // the string is the value of the table's first key
	Processes Type = "table of process types"
)

// Key is one key of paas.toml.
type Key struct {
	Name string
	Type Type
	Doc  string
	// Field names the field that holds the value in the record of the key's table, such as cluster.Process. A key
	// without one is only checked here, and builder/detect stores it.
	Field string
	// Example is a valid value in TOML. Keys of type Table, Shorthand and Processes have none.
	Example string
	// Default describes what applies without the key, if anything does.
	Default string
	// Values lists the allowed values of a String; nil allows all.
	Values []string
	// Noun and Hint are for the error about any other value. The defaults are Name and the most similar value.
	Noun, Hint string
	// MaxBytes bounds a String and forbids NUL bytes in it, unless it is 0.
	MaxBytes int
	// Convert, if set, checks a String or List further and returns the value for Field.
	Convert func(any) (any, error)
	// Min and Max bound an Integer, and MaxDuration bounds a Duration.
	Min, Max    int
	MaxDuration time.Duration
	// Keys are the keys of a Table or Shorthand, or of each process type in Processes.
	Keys []Key
}

// Names returns the names of keys, in order.
func Names(keys []Key) []string {
	var names []string
	for _, k := range keys {
		names = append(names, k.Name)
	}
	return names
}

// Find returns the key with a name. It panics if there is none.
func Find(keys []Key, name string) Key { return keys[slices.Index(Names(keys), name)] }

// Root returns the top-level keys.
func Root() []Key {
	return []Key{
		{Name: "app", Field: "App", Type: String, Example: `"blog"`, Convert: checked(cluster.AppName.Validate),
			Doc: "The app that the CLI selects in this directory."},
		{Name: "deploy_branch", Field: "DeployBranch", Type: String, Example: `"live"`, Default: "main, master",
			Convert: checked(cluster.ValidateBranch), Doc: "The branch whose pushes deploy."},
		{Name: "git_retention_days", Field: "GitRetentionDays", Type: Integer, Example: "365",
			Default: strconv.Itoa(cluster.DefaultGitRetentionDays), Max: cluster.MaxGitRetentionDays,
			Doc: "Days without a push after which an unused branch gets 14 days of notice, and then expires. 0 keeps " +
				"all branches, Git objects and LFS files."},
		{Name: "build", Type: Table, Keys: Build(), Doc: "How the image is built."},
		{Name: "deploy", Type: Table, Keys: Deploy(), Doc: "How a release replaces the previous one."},
		{Name: "test", Type: Table, Keys: Test(), Doc: "Tests that must pass before a build is released."},
		{Name: "review", Type: Table, Keys: Review(), Doc: "Settings that apply only to review apps."},
		{Name: "env", Type: Variables, Example: `{ LOG_LEVEL = "info" }`,
			Doc: "Defaults for environment variables, set only if the app has no such variable. Not for secrets."},
		{Name: "processes", Type: Processes, Keys: Process(), Doc: "The same as process, usually with just a command per type."},
		{Name: "process", Type: Processes, Keys: Process(), Doc: "Settings per process type. They override the Procfile."},
	}
}

// Methods returns the values of build.method.
func Methods() []string {
	return strings.Fields("auto dockerfile static image buildpacks go node python ruby php java rust dotnet elixir deno shell site")
}

// LatestDetection is the version of the detection that new apps get. A change of the rules that could alter a working app
// needs a new version.
const LatestDetection = 2

// Build returns the keys of [build].
func Build() []Key {
	return []Key{
		{Name: "folder", Field: "Folder", Type: String, Example: `"apps/blog"`, Convert: parsed(cluster.ParseFolder),
			Doc: "The app's directory in a monorepo. All other settings except app go into the paas.toml there."},
		{Name: "method", Field: "Method", Type: String, Example: `"dockerfile"`, Default: "auto", Values: Methods(),
			Noun: "build method", Doc: "The build method."},
		{Name: "detection", Field: "Detection", Type: Integer, Example: "2", Default: "that of the current release, or 2",
			Min: 1, Max: LatestDetection, Doc: "The version of the rules that detect how to build the app."},
		{Name: "dockerfile", Field: "Dockerfile", Type: String, Example: `"docker/Dockerfile"`, Default: "Dockerfile",
			Doc: "The path of the Dockerfile."},
		{Name: "target", Field: "Target", Type: String, Example: `"production"`,
			Doc: "The stage of the Dockerfile to build."},
		{Name: "command", Field: "Command", Type: String, Example: `"npm run build:prod"`, Default: "detected",
			Convert: checked(func(line string) error { return cluster.BuildSettings{BuildCommand: line}.Validate() }),
			Doc: "The build command in a generated Dockerfile. It replaces the build script of a Node or Deno app, " +
				"and is an extra step for other languages."},
		{Name: "args", Type: Variables, Example: `{ VERSION = "2" }`, Doc: "Build arguments. Not for secrets."},
		{Name: "packages", Field: "Packages", Type: List, Example: `["ffmpeg"]`,
			Doc: "Debian packages for a generated Dockerfile, as in an Aptfile."},
		{Name: "prune", Field: "Prune", Type: Boolean, Example: "true", Default: "false, or true for an app from before paas 0.6",
			Doc: "Remove the devDependencies of a Node app from its image."},
		{Name: "git_history", Field: "GitHistory", Type: Boolean, Example: "true", Default: "false",
			Doc: "Give the build a .git directory with the commits and tags, as git describe needs."},
		{Name: "watch", Field: "Watch", Type: List, Example: `["apps/api", "packages", "!**/*.md"]`,
			Default: "the app's directory, or what its Dockerfile in a monorepo copies",
			Doc:     "The files whose changes deploy a Git source, as patterns of .dockerignore."},
		{Name: "static_dir", Field: "StaticDir", Type: String, Example: `"public"`,
			Doc: "The directory to serve as a static site."},
		{Name: "spa", Field: "SPA", Type: Boolean, Example: "true", Default: "detected",
			Doc: "Serve index.html for unknown paths."},
		{Name: "image", Field: "Image", Type: String, Example: `"example/blog:1.2"`,
			Convert: checked(cluster.ValidateImageRef), Doc: "A prebuilt image to deploy instead of building."},
		{Name: "builder", Field: "Builder", Type: String, Example: `"heroku/builder:24"`,
			Convert: checked(cluster.ValidateImageRef), Doc: "A Cloud Native Buildpacks builder."},
	}
}

// Deploy returns the keys of [deploy].
func Deploy() []Key {
	return []Key{
		{Name: "release", Type: String, Example: `"bin/migrate"`, MaxBytes: MaxCommandBytes,
			Doc: "A command that runs once before a release gets requests."},
		{Name: "rehearse", Field: "Rehearse", Type: Boolean, Example: "true", Default: "false",
			Doc: "Release new code only after its release command has passed on a copy of the app's databases."},
		{Name: "rehearse_max_lock", Field: "RehearseMaxLock", Type: Duration, Example: `"2s"`, MaxDuration: time.Hour,
			Doc: "How long a rehearsal may lock a Postgres table against reads or writes."},
		{Name: "rehearse_outbound", Field: "RehearseOutbound", Type: Boolean, Example: "true", Default: "false",
			Doc: "Let rehearsals open outside connections, with the app's real credentials."},
		{Name: "surge", Field: "Surge", Type: Integer, Example: "2", Default: "25%, at least 1", Min: 0,
			Max: cluster.MaxReplicas,
			Doc: "The number of extra replicas during a deployment. 0 sets stop_first for all process types."},
		{Name: "min_healthy", Field: "MinHealthy", Type: Duration, Example: `"10s"`,
			Default: Short(cluster.DefaultMinHealthy), MaxDuration: time.Hour,
			Doc: "How long a new replica must be healthy before an old one stops."},
		{Name: "deadline", Field: "Deadline", Type: Duration, Example: `"5m"`, Default: Short(cluster.DefaultProgress),
			MaxDuration: 24 * time.Hour, Doc: "How long a deployment can make no progress before it is rolled back."},
		{Name: "drain", Field: "Drain", Type: Duration, Example: `"1m"`, Default: Short(cluster.DefaultDrain),
			MaxDuration: 24 * time.Hour, Doc: "How long an old replica can take to finish its requests. With the " +
				"default, it usually gets the traffic timeout if that is longer."},
		{Name: "assets", Field: "Assets", Type: String, Example: `"public/assets"`, Default: "the hashed files of a static site",
			Convert: checked(cluster.ValidateAssets),
			Doc:     "A directory of the image in which the files of the previous build stay available, or none."},
		{Name: "canary", Type: Percent, Example: `"10%"`, Doc: "The share of requests that a new release gets first."},
		{Name: "canary_time", Type: Duration, Example: `"10m"`, Default: Short(cluster.DefaultCanaryTime),
			MaxDuration: cluster.MaxCanaryTime, Doc: "How long the canary runs. Requires canary."},
	}
}

// Process returns the keys of [process.TYPE].
func Process() []Key {
	return []Key{
		{Name: "command", Field: "Command", Type: String, Example: `"bin/serve --port $PORT"`, MaxBytes: MaxCommandBytes,
			Doc: "The command that starts the process."},
		{Name: "entrypoint", Field: "Entrypoint", Type: String, Example: `"replace"`, Values: []string{"keep", "replace"},
			Default: "keep for Dockerfiles, images and buildpacks, else replace",
			Doc:     "Whether the command runs through the image's ENTRYPOINT."},
		{Name: "port", Field: "Port", Type: Integer, Example: "3000", Min: 1, Max: 65535,
			Default: fmt.Sprintf("for web, the image's only exposed port or %d", cluster.DefaultPort),
			Doc:     "The port that the process listens on, passed as PORT."},
		{Name: "memory", Field: "MemoryBytes", Type: Size, Example: `"512M"`,
			Default: fmt.Sprintf("%dM, or less on the smallest servers; for a static site 64M", cluster.ElasticMemoryBytes>>20),
			Doc:     "The memory limit of a replica, from 8M to 4T."},
		{Name: "reservation", Field: "ReservedBytes", Type: Size, Example: `"128M"`,
			Default: fmt.Sprintf("memory if that is set, else %dM; for a static site 16M", cluster.ElasticReservedBytes>>20),
			Doc:     "The memory that a node sets aside for a replica."},
		{Name: "swap", Field: "SwapBytes", Type: Size, Example: `"1G"`,
			Doc: "The swap that a replica may use in addition to its memory, if its node has swap."},
		{Name: "restart_above", Field: "RestartBytes", Type: Size, Example: `"400M"`,
			Doc: "The memory use above which a replica is replaced gracefully."},
		{Name: "cpu", Field: "CPUMilli", Type: Cores, Example: "0.5",
			Doc: "The CPU reservation and weight of a replica. Not a limit."},
		{Name: "cpu_limit", Field: "CPULimitMilli", Type: Cores, Example: "1.5", Doc: "The most CPU that a replica may use."},
		{Name: "stop_grace", Field: "StopGrace", Type: Duration, Example: `"1m"`,
			Default: Short(cluster.DefaultStopGrace), MaxDuration: time.Hour,
			Doc: "The time between SIGTERM and SIGKILL."},
		{Name: "stop_first", Field: "StopFirst", Type: Boolean, Example: "true",
			Doc: "Stop each replica before its successor starts, for bots and clocks that must not run twice."},
		{Name: "init", Type: Boolean, Example: "false", Default: "true, unless the image has its own",
			Doc: "Run an init program as process 1, which forwards signals and reaps zombies."},
		{Name: "user", Field: "User", Type: String, Example: `"1000:1000"`, Default: "the image's USER",
			Convert: checked(validateUser), Doc: "The user and group, by name or ID."},
		{Name: "protocol", Field: "Protocol", Type: String, Example: `"h2c"`, Default: "http1",
			Values: []string{"http1", "h2c"},
			Hint:   `use "http1" (also supports gRPC) or "h2c" (all requests use HTTP/2 without TLS)`,
			Doc:    "The protocol from the router to the app. gRPC works with both."},
		{Name: "metrics", Field: "Metrics", Type: String, Example: `"/metrics"`,
			Convert: checked(cluster.ValidateMetrics), Doc: "The path, or :PORT/PATH, of the app's Prometheus metrics."},
		{Name: "check", Type: Table, Keys: Check(),
			Doc: "The health check. By default, web gets a TCP check, and other types get none."},
		{Name: "constraints", Field: "Constraints", Type: List, Example: `["disk=ssd", "zone!=c"]`,
			Convert: parsed(parseConstraints), Doc: "Conditions on a node's labels, zone, name or arch."},
		{Name: "autoscale", Type: Table, Keys: Autoscale(), Doc: "Autoscaling, as with paas autoscale set."},
		{Name: "traffic", Type: Table, Keys: Traffic(), Doc: "Router rules for web, as with paas traffic set."},
		{Name: "schedule", Type: Shorthand, Keys: Schedule(), Doc: "Makes the process type a cron job. A string is short for cron."},
		{Name: "timeout", Type: Duration, Example: `"10m"`, Default: Short(cluster.DefaultJobTimeout),
			MaxDuration: cluster.MaxJobTimeout, Doc: "How long a run of a job can take before it is stopped."},
	}
}

// Check returns the keys of [process.TYPE.check].
func Check() []Key {
	return []Key{
		{Name: "kind", Field: "Kind", Type: String, Example: `"http"`,
			Default: "http with a path, command with a command, else tcp",
			Values:  []string{"http", "tcp", "udp", "command", "image", "none"}, Noun: "health check kind",
			Doc: "The kind of health check. http, tcp and udp need a port, and image is the image's HEALTHCHECK."},
		{Name: "command", Type: String, Example: `"bin/healthcheck"`, MaxBytes: MaxCommandBytes,
			Doc: "A command that runs in the replica, and passes if it exits with 0."},
		{Name: "path", Field: "Path", Type: String, Example: `"/healthz"`, Default: "/",
			Doc: "The path of an HTTP check."},
		{Name: "boot", Field: "Boot", Type: Duration, Example: `"2m"`, Default: Short(cluster.DefaultBootLimit),
			MaxDuration: time.Hour, Doc: "How long a new replica can take to pass."},
		{Name: "interval", Field: "Interval", Type: Duration, Example: `"10s"`,
			Default: Short(cluster.DefaultCheckInterval), MaxDuration: time.Hour,
			Doc: "The time between checks; at least 1s for a command."},
		{Name: "timeout", Field: "Timeout", Type: Duration, Example: `"2s"`, Default: Short(cluster.DefaultCheckTimeout),
			MaxDuration: time.Hour, Doc: "The timeout of each check; at least 1s for a command."},
		{Name: "failures", Field: "Failures", Type: Integer, Example: "5",
			Default: strconv.Itoa(cluster.DefaultCheckFailures), Min: 1, Max: 1000,
			Doc: "The number of consecutive failures that make a replica unhealthy."},
	}
}

// Autoscale returns the keys of [process.TYPE.autoscale].
func Autoscale() []Key {
	percent := func(name, field, byDefault, doc string) Key {
		return Key{Name: name, Field: field, Type: Integer, Example: "80", Default: byDefault, Min: 1, Max: 100, Doc: doc}
	}
	return []Key{
		{Name: "min", Field: "Min", Type: Integer, Example: "2", Default: "1", Max: cluster.MaxReplicas,
			Doc: "The minimum number of replicas. 0 enables scale to zero, for web or with a query."},
		{Name: "max", Field: "Max", Type: Integer, Example: "20", Min: 1, Max: cluster.MaxReplicas,
			Default: fmt.Sprintf("%d, or min if that is higher", cluster.DefaultMaxReplicas),
			Doc:     "The maximum number of replicas."},
		percent("cpu", "CPUPercent", fmt.Sprintf("%d without another target", cluster.DefaultCPUPercent),
			"The target CPU use, in percent of the reservation, or else of 1 core or a lower cpu_limit."),
		percent("memory", "MemoryPercent", "", "The target memory use, in percent of the limit."),
		percent("host_cpu", "HostCPUPercent", "", "The target CPU use of the replicas' nodes, in percent."),
		{Name: "rps", Field: "Requests", Type: Integer, Example: "50", Min: 1, Max: 1e6,
			Doc: "The target requests per second per replica."},
		{Name: "in_flight", Field: "InFlight", Type: Integer, Example: "20", Min: 1, Max: 1e6,
			Doc: "The target concurrent requests per replica."},
		{Name: "p95", Field: "P95", Type: Duration, Example: `"250ms"`, MaxDuration: time.Minute,
			Doc: "The target p95 response time."},
		{Name: "down_window", Field: "DownWindow", Type: Duration, Example: `"10m"`,
			Default: Short(cluster.DefaultDownWindow), MaxDuration: time.Hour,
			Doc: "How long the load must stay low before replicas are removed."},
		{Name: "idle", Field: "Idle", Type: Duration, Example: `"30m"`, Default: Short(cluster.DefaultIdle),
			MaxDuration: 7 * 24 * time.Hour,
			Doc:         "The time without requests before web scales to zero. Requires min = 0."},
		{Name: "schedule", Field: "Schedule", Type: List, Example: `["0 8 * * mon-fri=5", "0 20 * * *=1"]`,
			Doc: "Minimum numbers of replicas by time, as CRON=MIN in UTC."},
		{Name: "query", Field: "Query", Type: String, Example: `"sum(jobs_waiting)"`,
			Doc: "A PromQL query for a custom metric. Requires target."},
		{Name: "target", Field: "Target", Type: Number, Example: "100", Doc: "The query's target value per replica."},
	}
}

// Traffic returns the keys of [process.web.traffic].
func Traffic() []Key {
	return []Key{
		{Name: "allow", Field: "Allow", Type: List, Example: `["192.0.2.0/24"]`, Convert: prefixes("allow"),
			Doc: "The IP allowlist, unless paas traffic set has set one."},
		{Name: "deny", Field: "Deny", Type: List, Example: `["192.0.2.66"]`, Convert: prefixes("deny"),
			Doc: "Blocked IP addresses and ranges. Overrides allow."},
		{Name: "deny_agents", Field: "DenyAgents", Type: List, Example: `["ExampleBot"]`,
			Convert: func(texts any) (any, error) { return cluster.ParseDeniedAgents(texts.([]string)) },
			Doc:     "Blocks user agents that contain one of these texts, ignoring case."},
		{Name: "deny_paths", Field: "DenyPaths", Type: List, Example: `["/wp-admin"]`,
			Convert: func(paths any) (any, error) { return cluster.ParseDeniedPaths(paths.([]string)) },
			Doc:     "Blocked path prefixes."},
		{Name: "log_address", Field: "LogAddress", Type: String, Example: `"short"`, Default: "full",
			Convert: parsed(cluster.ParseAddressLogging), Doc: "How much of a client's address is logged: full, short or none."},
		{Name: "rate", Field: "Rate", Type: String, Example: `"20/s"`, Convert: parsed(cluster.ParseRate),
			Doc: "The rate limit per IP address, per s, m or h."},
		{Name: "sticky", Field: "Sticky", Type: Boolean, Example: "true", Default: "false", Doc: "Sticky sessions."},
		{Name: "cache", Field: "Cached", Type: Boolean, Example: "true", Default: "static sites and immutable responses",
			Doc: "Cache all shareable responses, or none."},
		{Name: "timeout", Field: "Timeout", Type: Duration, Example: `"5m"`, Default: Short(cluster.DefaultTimeout),
			MaxDuration: cluster.MaxTimeout, Doc: "The time that a response may take to begin, at least 1s."},
		{Name: "idle_timeout", Field: "IdleTimeout", Type: Duration, Example: `"10m"`, Default: Short(cluster.DefaultIdleTimeout),
			MaxDuration: cluster.MaxTimeout, Doc: "The longest pause in an upload or a streamed response, at least 1s."},
		{Name: "max_body", Field: "MaxBodyBytes", Type: String, Example: `"10M"`, Convert: parsed(cluster.ParseBodySize),
			Doc: "The size limit of a request body."},
		{Name: "max_connections", Field: "MaxConnections", Type: Integer, Example: "500", Default: "by the router's memory",
			Min: 1, Max: cluster.MaxConnections, Doc: "The limit of WebSockets and event streams on each router."},
		{Name: "headers", Field: "Headers", Type: List, Example: `["X-Frame-Options: DENY"]`,
			Convert: func(lines any) (any, error) { return cluster.ParseHeaders(lines.([]string)) },
			Doc:     "Headers that are set in each response."},
		{Name: "sign_in", Field: "SignIn", Type: Boolean, Example: "true",
			Doc: "Admit only users with a role in the app. It stays on until paas traffic unset sign-in."},
		{Name: "except", Field: "Except", Type: List, Example: `["/webhooks"]`,
			Convert: func(paths any) (any, error) { return cluster.ParseExceptions(paths.([]string)) },
			Doc:     "Path prefixes that need no sign-in."},
	}
}

// Short formats d in its largest whole unit, such as "3m".
func Short(d time.Duration) string {
	units := []time.Duration{time.Hour, time.Minute, time.Second}
	i := slices.IndexFunc(units, func(unit time.Duration) bool { return d%unit == 0 })
	if i < 0 {
		return d.String()
	}
	return fmt.Sprintf("%d%c", d/units[i], "hms"[i])
}
