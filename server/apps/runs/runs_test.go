package runs

import (
	"strings"
	"testing"

	"paas/cluster"
	"paas/services"
)

// The rest of a command may contain secrets.
func TestAuditLogNamesOnlyTheProgram(t *testing.T) {
	for want, command := range map[string][]string{
		"the command rake": {"rake", "user:password", "hunter2"},
		"the command psql": {"/usr/bin/psql", "postgres://u:p@db"},
		"the command sh":   {"sh", "-c", "TOKEN=abc ./send"},
		"a command":        {"TOKEN=abc ./send"},
	} {
		if got := programOf(command); got != want {
			t.Errorf("%q: got %q, want %q", command, got, want)
		}
	}
	for _, odd := range []string{"TOKEN=abc", "TOKEN=a/bc", "x y", "https://u:p@host/", "/", strings.Repeat("a", 41), "\x1b[2J"} {
		if got := programOf([]string{odd}); got != "a command" {
			t.Errorf("%q: got %q", odd, got)
		}
	}
}

func TestTheAuditLogNamesTheScriptsOfADatabase(t *testing.T) {
	recipe, err := services.Find("postgres")
	if err != nil {
		t.Fatal(err)
	}
	db := &cluster.App{Service: &cluster.Service{Kind: "postgres", Version: "17"}}
	for want, command := range map[string][]string{
		"a console":        recipe.Command(*db.Service, services.Console, "-c", "select 1"),
		"an export":        recipe.Command(*db.Service, services.Dump, ""),
		"the command bash": {"bash"},
	} {
		if got := describeExec(db, command); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
