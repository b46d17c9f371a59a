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
		"pihole/pihole":                                            "SETFCAP,",
		"pihole/pihole, cap_drop: [ALL]":                           "!SETFCAP",
	} {
		t.Run(keys, func(t *testing.T) {
			all := files{"compose.yaml": "services: {a: {image: " + keys + "}}"}
			if check(t, all, want); want[0] != '!' {
				checkWith(t, all, Options{Deployed: deployed(1)}, "!"+want)
			}
		})
	}
}
