//go:build slow

package hints

import (
	"strings"
	"testing"

	"paas/server/servertest"
)

func databaseAt(host string) string { return "postgres://u:password@" + host + ".example.com/app" }

// movedReports deploys shop, and then points one of its two databases elsewhere.
func movedReports(w *world) {
	w.must("paas apps create shop --no-remote",
		"paas config set -a shop REPORTS_URL="+databaseAt("reports-old")+" DATABASE_URL="+databaseAt("orders-old"))
	w.MustDeploy("shop", servertest.Procfile("web: ok"))
	w.must("paas config set -a shop REPORTS_URL=" + databaseAt("reports-new"))
}

// answeredLate runs a command until its prompt, lets a colleague run another, and then answers.
func answeredLate(line, prompt, colleague, answer string) func(*world) result {
	return func(w *world) result {
		p := w.startOnTerminal(line)
		p.await(prompt)
		w.must(colleague)
		before := w.Server.Store.State()
		p.answer(answer)
		r := p.wait()
		for app := range before.Apps() {
			if w.LatestOf(app.Name) != app.Latest {
				w.t.Errorf("a stale confirmation has released %s", app.Name)
			}
		}
		return r
	}
}

// reviewedAgain follows the hint of a stale rollback on a terminal, and requires its preview to have a text.
func reviewedAgain(stale func(*world) result, text, prompt, answer string) func(*world) result {
	return func(w *world) result {
		refused := stale(w)
		p := w.startOnTerminal(strings.Join(commandsAfter(refused, "review the rollback again"), ""))
		p.await(prompt)
		p.answer(answer)
		if r := p.wait(); r.exit != 0 || !strings.Contains(r.output, text) {
			w.t.Errorf("the second rollback exited with %d, and should show %q", r.exit, text)
		}
		return refused
	}
}

func shopFile(reports, orders string) string {
	return "name: shop\nservices:\n  web: {image: web, command: ok, environment: {REPORTS_URL: '" + databaseAt(reports) +
		"', DATABASE_URL: '" + databaseAt(orders) + "'}}\n"
}

func movingFile(w *world) {
	w.write("compose.yaml", shopFile("reports-old", "orders-old"))
	w.must("paas apply --yes")
	w.write("compose.yaml", shopFile("reports-new", "orders-old"))
}

func TestHintsAboutConfirmations(t *testing.T) {
	runRows(t, []row{
		{name: "a rollback gains a move at its prompt", given: movedReports,
			provoke: reviewedAgain(answeredLate("paas rollback v1 -a shop", "Type shop",
				"paas config set -a shop DATABASE_URL="+databaseAt("orders-new"), "shop"), "moves DATABASE_URL", "Type shop", "shop"),
			says:     []string{"Nothing was rolled back", "the latest release of shop is now v3", "it now also moves DATABASE_URL"},
			omits:    []string{"now also moves REPORTS_URL"},
			follow:   []string{},
			resolved: func(w *world) { w.WantConfig("shop", "DATABASE_URL="+databaseAt("orders-old")) }},
		{name: "a rollback gains a change at its prompt",
			given: func(w *world) {
				w.deploy("shop")
				w.must("paas config set A=1 -a shop")
			},
			provoke: reviewedAgain(answeredLate("paas rollback v1 -a shop", "[y/N]", "paas config set HOTFIX=1 -a shop", "y"),
				"HOTFIX", "[y/N]", "y"),
			says:     []string{"the latest release of shop is now v3"},
			follow:   []string{},
			resolved: func(w *world) { w.WantConfig("shop", "-HOTFIX", "-A") }},
		{name: "a rollback with a move needs the name", given: movedReports, run: "paas rollback v1 -a shop --yes",
			resolved: func(w *world) { w.WantConfig("shop", "REPORTS_URL="+databaseAt("reports-old")) }},
		{name: "undoing a rollback", given: after("paas config set A=1 -a blog"), run: "paas rollback -a blog --yes", warns: true,
			follow: []string{}, says: []string{"config: paas rollback -a blog\n"}, resolved: shows("paas rollback -a blog --yes", "v4")},
		{name: "an apply gains a move at its prompt", given: movingFile,
			provoke:  answeredLate("paas apply", "Type shop", "paas config set -a shop-web DATABASE_URL="+databaseAt("orders-new"), "shop"),
			says:     []string{"Nothing was applied", "the latest release of shop-web is now v2", "it now also moves DATABASE_URL"},
			resolved: func(w *world) { w.WantConfig("shop-web", "DATABASE_URL="+databaseAt("orders-new")) }},
		{name: "an apply with a move needs the name", given: movingFile, run: "paas apply --yes",
			resolved: func(w *world) { w.WantConfig("shop-web", "REPORTS_URL="+databaseAt("reports-new")) }},
	})
}
