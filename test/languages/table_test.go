//go:build docker

package languages

import (
	"flag"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"paas/builder"
	"paas/cluster"
)

// results holds a row for each app that was built and responded.
var results struct {
	sync.Mutex
	rows []string
}

var commandRE = regexp.MustCompile(`(?m)^ *web runs: (.*)$`)

// note adds a row: the app, how its kind was detected, its base image, and its command.
func note(test, limit string, result *builder.Result, log string) {
	language, name, _ := strings.Cut(strings.TrimPrefix(test, "TestDocker"), "/")
	runs, web := "the command of its image", result.Processes[cluster.ProcessWeb].Command
	if m := commandRE.FindAllStringSubmatch(log, -1); len(web) > 0 {
		runs = "`" + strings.TrimPrefix(strings.Join(web, " "), "/bin/sh -c exec ") + "`"
	} else if m != nil {
		runs = "`" + m[len(m)-1][1] + "`"
	} else if strings.Contains(log, "/static:") || strings.Contains(log, "static site") {
		runs = "static site"
	}
	if limit != "" {
		runs += " (**" + limit + "**)"
	}
	base := ""
	if len(result.Bases) > 0 {
		base = "`" + result.Bases[0].Name + "`"
	}
	row := "| " + strings.Join([]string{language, strings.ReplaceAll(name, "_", " "), "`" + result.Reason + "`", base,
		strings.ReplaceAll(runs, "|", "\\|")}, " | ") + " |\n"
	results.Lock()
	defer results.Unlock()
	results.rows = append(results.rows, row)
}

const (
	tableFile  = "README.md"
	tableBegin = "<!-- make languages writes this table -->\n"
	tableEnd   = "<!-- end of the table -->\n"
)

// TestMain writes the table in README.md. Only a run of all tests without a failure removes
// rows.
func TestMain(m *testing.M) {
	code := m.Run()
	if os.Getenv("PAAS_LANGUAGES_TABLE") != "" {
		all := code == 0 && flag.Lookup("test.run").Value.String() == ""
		if err := writeTable(all); err != nil {
			println("the table was not written:", err.Error())
			code = 1
		}
	}
	os.Exit(code)
}

func writeTable(all bool) error {
	text, err := os.ReadFile(tableFile)
	if err != nil {
		return err
	}
	before, rest, _ := strings.Cut(string(text), tableBegin)
	old, after, _ := strings.Cut(rest, tableEnd)
	rows := map[string]string{} // by language and app
	add := func(row string) {
		cells := strings.SplitN(row, "|", 4)
		rows[strings.Join(cells[:3], "|")] = row
	}
	if lines := slices.Collect(strings.Lines(old)); !all && len(lines) > 2 {
		for _, row := range lines[2:] {
			add(row)
		}
	}
	for _, row := range results.rows {
		add(row)
	}
	table := "| language | app | detected by | base image | command |\n|---|---|---|---|---|\n"
	for _, key := range slices.Sorted(maps.Keys(rows)) {
		table += rows[key]
	}
	return os.WriteFile(tableFile, []byte(before+tableBegin+table+tableEnd+after), 0o644)
}
