package compose

import "testing"

func TestKnownImagesAreCorrectedOnlyInNewProjects(t *testing.T) {
	for keys, want := range map[string]string{
		"'mysql:8.0', volumes: [/var/lib/mysql]":                   "port:3306",
		"'mirror.test:5000/library/postgres:17'":                   "port:5432",
		"redis, command: redis-server --appendonly yes":            "port:6379",
		"mariadb, command: --max-connections=9":                    "port:3306",
		"acme/postgres":                                            "!port:",
		"redis, command: redis-server --port 7000":                 "!port:",
		"postgres, command: -p 5433":                               "!port:",
		"postgres, command: sleep 1d":                              "!port:",
		"postgres, entrypoint: psql":                               "!port:",
		"postgres, environment: {PGPORT: 5433}":                    "!port:",
		"postgres, healthcheck: {disable: true}":                   "!port:",
		"postgres, x-paas: {app: exported}":                        "!port:",
		"mysql, volumes: [/etc/mysql/conf.d]":                      "!port:",
		"dpage/pgadmin4, ports: [80]":                              "PGADMIN_LISTEN_PORT:80",
		"dpage/pgadmin4, ports: [8080]":                            "!PGADMIN_LISTEN_PORT",
		"dpage/pgadmin4, environment: {PGADMIN_LISTEN_PORT: 5050}": "!PGADMIN_LISTEN_PORT:80",
		"nextcloud, ports: [80]":                                   "OVERWRITEPROTOCOL:https",
		"nextcloud":                                                "!OVERWRITEPROTOCOL",
		"metabase/metabase":                                        "JAVA_OPTS:-XX:MaxRAMPercentage=50",
		"metabase/metabase, environment: {JAVA_OPTS: ''}":          "!MaxRAM",
		"gitlab/gitlab-ce":                                         "reserved_bytes:4294967296",
		"gitlab/gitlab-ce, mem_limit: 3g":                          "!4294967296",
		"gitlab/gitlab-ee":                                         "boot_ns:900000000000",
		"gitlab/gitlab-ee, x-paas: {check: {boot: 1m}}":            "!boot_ns:9",
		"pihole/pihole":                                            "SETFCAP,",
		"pihole/pihole, cap_drop: [ALL]":                           "!SETFCAP",
	} {
		t.Run(keys, func(t *testing.T) {
			all := files{"compose.yaml": "services: {a: {image: " + keys + "}}"}
			check(t, all, want)
			if want[0] != '!' {
				checkWith(t, all, Options{Deployed: deployed(1)}, "!"+want)
			}
		})
	}
}

func TestADatabaseKeepsItsCheckIfItsMountedFileSetsNoPort(t *testing.T) {
	for content, want := range map[string]string{"<logger/>": "port:8123", "<http_port>1</http_port>": "!port:"} {
		check(t, files{"compose.yaml": "services: {a: {image: clickhouse, volumes: ['../files/f:/etc/clickhouse-server/config.d/f.xml']}}",
			dokployFile: `config.mounts = [{filePath = "f", content = "` + content + `"}]`}, want)
	}
}
