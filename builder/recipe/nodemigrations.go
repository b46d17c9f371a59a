package recipe

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"paas/builder/detect"
	"paas/cluster"
	"paas/cluster/format"
)

var (
	migrationFileRE = cluster.Pattern(`^(tsx|ts-node|node|bun( run)?) \S*\bmigrate(\.[cm]?[jt]s)?$`)
	changesShellRE  = cluster.Pattern(`\b(cd|if|export|source) |["'(|;]`)
)

// replaceScripts changes the scripts of package.json to those in its argument, and keeps a copy of the file.
const replaceScripts = `cp package.json /tmp/package.json && node -e 'const p = require("./package.json"); ` +
	`Object.assign(p.scripts, JSON.parse(process.argv[1])); fs.writeFileSync("package.json", JSON.stringify(p))' `

// moveMigrations takes the migrations out of the build scripts, where Vercel's users put them, because a build cannot reach
// a linked database. They become the release command, unless the app has one.
func (n *nodeApp) moveMigrations(p packageJSON) {
	s := n.src.settings
	if s.Legacy || s.Service || n.site.output != "" || s.CommandsByType()[cluster.ProcessRelease] != "" {
		return
	}
	build := strings.Join(n.build, ";")
	called, replaced := p.linesOf(build), map[string]string{}
	var moved []string
	for _, name := range slices.Sorted(maps.Keys(p.Scripts)) {
		if !slices.Contains(called, p.Scripts[name]) || changesShellRE().MatchString(p.Scripts[name]) {
			continue
		}
		steps := strings.Split(p.Scripts[name], "&&")
		for i, step := range steps {
			if step = strings.TrimSpace(step); p.migrates(step) {
				if steps[i] = " true "; !slices.Contains(moved, step) {
					moved = append(moved, step)
				}
				replaced[name] = strings.TrimSpace(strings.Join(steps, "&&"))
			}
		}
	}
	if len(moved) == 0 {
		return
	}
	order := p.commandsOf(build)
	position := func(step string) uint { return uint(slices.Index(order, p.commandsOf(step)[0])) } // postbuild is not listed
	slices.SortStableFunc(moved, func(a, b string) int { return cmp.Compare(position(a), position(b)) })
	scripts, _ := json.Marshal(replaced) // it has only strings
	n.build = slices.Concat([]string{replaceScripts + format.ShellQuote(string(scripts))}, n.build, []string{"cp /tmp/package.json ."})
	n.implied = detect.Implied{Type: cluster.ProcessRelease, Command: strings.Join(moved, " && "), Origin: "moved out of the build script"}
}

// migrates reports whether a step changes the database itself, and not through another script.
func (p packageJSON) migrates(step string) bool {
	commands := p.commandsOf(step)
	return len(commands) == 1 && len(p.linesOf(step)) <= 2 && // the step, and "" for a script that does not exist
		(detect.NeedsDatabase(commands[0]) || p.has("drizzle-orm") && migrationFileRE().MatchString(commands[0]))
}
