package compose

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
)

var (
	// listenOptionRE matches the arguments with which a database may listen elsewhere, or not at all.
	listenOptionRE = cluster.Pattern(`(?i)port|bind|listen|networking|sentinel|shardsvr|conf|defaults-|version|help|(^| )-[pfh]`)
	// configPathRE matches the mounts that may have such options.
	configPathRE = cluster.Pattern(`\.(conf|cnf)|/etc/(postgres|my|mongo|redis|valkey|clickhouse)`)
)

// knownImage returns the name of the service's image without its registry and version, or "" if it gets no corrections.
// An export has x-paas.app and states all settings, and applying it must change nothing.
func (s *service) knownImage() string {
	if !s.corrects() || s.ext.App != "" || s.Entrypoint != nil {
		return ""
	}
	name, _, _ := strings.Cut(s.out.Image, "@")
	if host, rest, found := strings.Cut(name, "/"); found && strings.ContainsAny(host, ".:") {
		name = rest
	}
	name, _, _ = strings.Cut(name, ":")
	return strings.TrimPrefix(name, "library/")
}

// correctImage adds the settings that an image needs because containers have fewer privileges than Docker's default.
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
		if configPathRE().MatchString(v.Target) {
			return 0
		}
	}
	return port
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
