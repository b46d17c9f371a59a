//go:build slow

package hints

import "testing"

// applied returns the state in which the project shop has the services web and db, after some commands.
func applied(lines ...string) func(*world) {
	return func(w *world) {
		w.write("compose.yaml", "name: shop\nservices:\n  web: {image: web, command: ok, depends_on: [db]}\n"+
			"  db: {x-paas: {managed: {kind: valkey, plan: tiny}}}\n")
		w.must("paas apply --yes")
		w.must(lines...)
	}
}

func TestHintsAboutProjects(t *testing.T) {
	runRows(t, []row{
		{name: "an apply needs a confirmation", run: "paas apply", resolved: shows("paas status -a shop-web", "healthy"),
			given: func(w *world) { w.write("compose.yaml", "name: shop\nservices: {web: {image: web, command: ok}}\n") }},
		{name: "an outdated plan ID", given: applied(), run: "paas apply --plan-id 000000000000", resolved: shows("paas apply --yes")},
		{name: "destroying a service of a protected project", given: applied("paas projects protect shop"),
			run: "paas apps destroy shop-web --yes"},
		{name: "destroying a protected project", given: applied("paas projects protect shop"), run: "paas projects destroy shop --confirm shop"},
		{name: "cloning an app", given: after(), run: "paas projects clone blog staging --yes", follow: []string{"put it into a project"}},
		{name: "adding an app of another project", run: "paas projects add other blog",
			given: after("paas projects create shop", "paas projects add shop blog", "paas projects create other")},
		{name: "unsetting a shared variable in an app", given: applied("paas config set A=1 -p shop"), run: "paas config unset A -a shop-web",
			follow: []string{"for all apps"}, resolved: func(w *world) { w.WantConfig("shop-web", "-A") }},
		{name: "a service whose app exists", run: "paas apply --yes",
			fill: map[string]string{"NAME": "store"}, resolved: shows("paas apply --yes -p store"),
			given: func(w *world) {
				w.deploy("shop-web")
				w.write("compose.yaml", "name: shop\nservices: {web: {image: web, command: ok}}\n")
			}},
	})
}
