package compose

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/cluster"
)

var (
	// listenOptionRE matches the arguments with which a database may listen elsewhere, or not at all.
	listenOptionRE = cluster.Pattern(`(?i)port|bind|listen|networking|sentinel|shardsvr|conf|defaults-|version|help|(^| )-[pfh]`)
	// configPathRE matches the mounts that may have such options.
	configPathRE = cluster.Pattern(`\.(conf|cnf)|/etc/(postgres|my|mongo|redis|valkey|clickhouse)`)
	// listenSettingRE matches the content of such a file if it has them, or includes other files.
	listenSettingRE = cluster.Pattern(`(?i)port|bind|listen|networking|include|clusterRole`)
)

// knownImage returns the name of the service's image without its registry and version, or "" if it gets no corrections.
// An export has x-paas.app and states all settings, and applying it must change nothing.
func (s *service) knownImage() string {
	if !s.follows(cluster.ComposeKnownImages) || s.ext.App != "" || s.Entrypoint != nil {
		return ""
	}
	name, _, _ := strings.Cut(s.out.Image, "@")
	if host, rest, found := strings.Cut(name, "/"); found && strings.ContainsAny(host, ".:") {
		name = rest
	}
	name, _, _ = strings.Cut(name, ":")
	return strings.TrimPrefix(name, "library/")
}

// correctImage adds the settings that an image needs because containers have fewer privileges than Docker's default,
// limited memory and time to start, and a proxy that terminates TLS.
func (s *service) correctImage() {
	switch s.knownImage() {
	case "dpage/pgadmin4": // its entrypoint.sh moves to 8080 under no-new-privileges
		const key = "PGADMIN_LISTEN_PORT"
		if s.out.Env[key] == "" && s.out.Env["PGADMIN_ENABLE_TLS"] == "" && !slices.Contains(s.public, 8080) && s.privatePort() != 8080 {
			s.out.Env[key] = "80"
			s.note("image", "", "it gets %s=80, because pgAdmin would otherwise listen on 8080", key)
		}
	case "pihole/pihole", "pi-hole/pihole": // fix_capabilities in its bash_functions.sh exits if setcap fails
		if len(s.CapDrop) == 0 {
			s.CapAdd = append(slices.Clone(s.CapAdd), "SETFCAP")
			s.note("image", "", "it gets the capability SETFCAP, which Pi-hole needs to start")
		}
	case "nextcloud": // it ignores X-Forwarded-Proto, unless the proxy is listed as trusted
		if s.public != nil {
			s.defaultVariable("OVERWRITEPROTOCOL", "https", "Nextcloud would otherwise redirect to HTTP, which blocks signing in")
		}
	case "metabase/metabase", "metabase/metabase-enterprise": // its run_metabase.sh sets no heap size
		if s.out.Env["JAVA_TOOL_OPTIONS"] == "" {
			s.defaultVariable("JAVA_OPTS", "-XX:MaxRAMPercentage=50", "its heap would otherwise have only 25 % of the memory limit")
		}
	case "gitlab/gitlab-ce", "gitlab/gitlab-ee":
		s.correctGitLab()
	}
}

// defaultVariable sets a variable unless the file does, even to an empty value.
func (s *service) defaultVariable(key, value, reason string) {
	if _, set := s.out.Env[key]; !set {
		s.out.Env[key] = cluster.Redacted(value)
		s.note("image", "", "it gets %s=%s, because %s", key, value, reason)
	}
}

// correctGitLab raises the default limits. GitLab documents 3.5 GB with swap for its smallest setup, and containers have
// no swap. Its first start installs and migrates a database before it listens.
func (s *service) correctGitLab() {
	resources := s.deploy().Resources
	if s.MemLimit == 0 && s.MemReservation == 0 && resources.Limits == nil && resources.Reservations == nil && s.ext.settings["memory"] == nil {
		s.MemReservation = 4 << 30
		s.note("image", "to change that, set mem_limit", "it reserves 4 GiB, because GitLab needs more memory than the default limit")
	}
	if s.HealthCheck == nil || s.HealthCheck.StartPeriod == nil {
		s.bootLimit = 15 * time.Minute
	}
}

// databasePort returns the port of an official database image. It returns 0 if the file may have changed that port,
// because a check of the wrong one would fail the deployment.
func (s *service) databasePort() int {
	port, programs := databaseDefaults(s.knownImage())
	command := s.process.Command
	if len(command) > 0 && !strings.HasPrefix(command[0], "-") && !among(programs, path.Base(command[0])) ||
		listenOptionRE().MatchString(strings.Join(command, " ")) || len(s.Configs) > 0 {
		return 0
	}
	for key, value := range s.out.Env {
		if among("PGPORT MYSQL_TCP_PORT VALKEY_EXTRA_FLAGS CLICKHOUSE_CONFIG", key) && value.Reveal() != strconv.Itoa(port) {
			return 0
		}
	}
	for _, v := range s.Volumes {
		if configPathRE().MatchString(v.Target) && !s.keepsPort(v) {
			return 0
		}
	}
	return port
}

// keepsPort reports whether v mounts a file of a template that has no setting for the address of a database.
func (s *service) keepsPort(v types.ServiceVolumeConfig) bool {
	content, inline := v.Extensions["x-content"].(string)
	if !inline {
		content = string(s.virtual[resolve(s.root, v.Source)])
	}
	return content != "" && !listenSettingRE().MatchString(content)
}

// databaseDefaults returns the port of an image and the names of its server program; 0 if it is no known database.
func databaseDefaults(image string) (port int, programs string) {
	switch image {
	case "postgres", "postgis/postgis", "pgvector/pgvector":
		return 5432, "postgres"
	case "mysql", "mariadb":
		return 3306, "mysqld mariadbd"
	case "mongo":
		return 27017, "mongod"
	case "redis", "valkey/valkey":
		return 6379, "redis-server valkey-server"
	case "clickhouse", "clickhouse/clickhouse-server":
		return 8123, ""
	}
	return 0, ""
}
