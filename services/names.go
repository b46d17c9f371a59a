package services

import (
	"cmp"
	"fmt"
	"strings"

	"paas/cluster"
)

// Title returns the name of a kind of database as its makers write it.
func Title(kind string) string {
	return cmp.Or(map[string]string{"postgres": "Postgres", "mariadb": "MariaDB", "valkey": "Valkey"}[kind], kind)
}

// NameFor suggests a name for an app's database. It leaves room for 2 more characters.
func NameFor(app cluster.AppName, kind string) cluster.AppName {
	if kind != "valkey" {
		kind = "db"
	}
	return cluster.AppName(strings.TrimRight(fmt.Sprintf("%.30s", app), "-") + "-" + kind)
}
