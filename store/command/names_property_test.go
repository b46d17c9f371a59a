package command

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

// mentions lists the fields of a state that hold an app's name, as a whole or as a word: in a host name, a label or a
// query. It reads every table and field of the snapshot, so that new ones are checked, too.
func mentions(s *cluster.State, name cluster.AppName) []string {
	var found []string
	var walk func(v reflect.Value, at string)
	walk = func(v reflect.Value, at string) {
		switch v.Kind() {
		case reflect.String:
			words := strings.FieldsFunc(v.String(), func(r rune) bool { return r < 'a' || r > 'z' })
			if slices.Contains(words, string(name)) {
				found = append(found, at[1:])
			}
		case reflect.Pointer, reflect.Interface:
			walk(v.Elem(), at)
		case reflect.Slice, reflect.Array:
			for i := range v.Len() {
				walk(v.Index(i), at)
			}
		case reflect.Map:
			for key, value := range v.Seq2() {
				walk(key, at)
				walk(value, at)
			}
		case reflect.Struct:
			for f, value := range v.Fields() {
				walk(value, at+"."+f.Name)
			}
		}
	}
	walk(reflect.ValueOf(s.Snapshot()), "")
	slices.Sort(found)
	return slices.Compact(found)
}

// These fields may keep a name that no app has. Each entry is the end of a field's path, with the reason.
var (
	neverLookedUp = map[string]string{
		"Events.Text":           "history for users",
		"Events.Target":         "history for users",
		"Events.Before":         "history for users",
		"Events.After":          "history for users",
		"Releases.Description":  "history for users",
		"Alerts.Summary":        "the text at the time of firing",
		"Provider.Groups.Group": "the provider's name for the group",
		"Image.Repository":      "images are stored by the app's key",
		"Apps.ID":               "the next app gets another ID",
		"Tokens.AppIDs":         "likewise",
		"Volumes.Owner":         "likewise",
		"Archives.Owner":        "likewise",
		"Secrets.SealedFor":     "it is the key that opens the value",
		"Projects.Former":       "only finds data that was left under the name, which Volumes.Owner and Archives.Owner guard",
		"Apps.Project.Service":  "the name of a service, which a rename keeps",
		"Apps.FixedKey":         "NewKey gives the next app another key",
		"Allocations.StartedAs": "the container's environment",
		"Apps.Links.Host":       "linked apps keep their URL, and Link.To says where it leads",
		"Relink.Link.Host":      "it selects one of the app's present links, by Apps.Links.Host",
		"Relink.Before.Host":    "likewise",
		"Relink.Link.To":        "only the variables of that link are read",
		"Relink.Before.To":      "likewise",
		"Domains.Host":          "a custom domain, which nameFree checks",
	}
	keptByRename = map[string]string{
		"Apps.FormerNames": "until another app takes the name",
		"Apps.NamedAt":     "goes with FormerNames",
	}
	keptByDestroy = map[string]string{
		"Volumes.App":  "data stays until it is destroyed by name; the next app must have it as a leftover",
		"Archives.App": "backups outlive their app; likewise",
	}
	keptUntilReuse = map[string]string{
		"DestroyedApps.Name": "its logs and metrics outlive it",
		"Tokens.Apps":        "for the data that stays",
		"Events.App":         "the history of a destroyed app can be listed",
		"Alerts.Labels":      "an alert ends with its condition, or when the name is taken",
	}
)

// unexpected returns the fields that none of the lists excuses.
func unexpected(fields []string, lists ...map[string]string) []string {
	return slices.DeleteFunc(fields, func(field string) bool {
		for _, list := range lists {
			for end := range list {
				if strings.HasSuffix("."+field, "."+end) {
					return true
				}
			}
		}
		return false
	})
}

// withEveryRecord is withAllOf with a link to the app, an alert and an archive.
func withEveryRecord(t *testing.T) *replica {
	r := withAllOf(t)
	r.withNode(nodeB)
	alert := cluster.Alert{ID: "0123456789abcdef", Rule: "jobs", Labels: map[string]string{"app": "blog"},
		Severity: cluster.SeverityWarning,
		Summary:  "blog has jobs", Since: by(9).At}
	rule := alertRule("jobs")
	rule.Query = `jobs{app="blog"} > 5`
	r.must(SetAlertRule{By: by(9), Rule: rule}, CreateApp{By: by(9), Name: "shop"},
		LinkApp{By: by(9), App: "shop", To: "blog", Variable: "URL", URL: sealed("url")},
		ChangeAlerts{By: by(9), Begun: []cluster.Alert{alert}}, KeepArchive{By: by(9), ID: "0123456789abcdef", App: "blog", Volume: "data"})
	return r
}

// destroyFully takes an app through all steps of its removal, and reports whether it is gone.
func (r *replica) destroyFully(at By, name cluster.AppName) bool {
	for _, from := range r.state.LinkedTo(name) {
		_, _ = r.try(UnlinkApp{By: at, App: from, To: name})
	}
	_, _ = r.try(DestroyApp{By: at, Name: name})
	for _, node := range []cluster.NodeID{nodeA, nodeB} {
		_, _ = r.try(SetNodeState{By: at, ID: node, State: cluster.NodeDown})
	}
	_, _ = r.try(ApplyPlan{By: at, Plan: cluster.Plan{RemoveApps: []cluster.AppName{name}}})
	_, err := r.state.App(name)
	return err != nil
}

func TestNothingRefersToTheOldName(t *testing.T) {
	renames, destroys := 0, 0
	rapid.Check(t, func(rt *rapid.T) {
		r, g := withEveryRecord(t), &commands{t: rt, now: 10}
		for range rapid.IntRange(0, 40).Draw(rt, "commands") {
			_, _ = r.try(g.draw())
		}
		if app, err := r.state.App("blog"); err != nil || !app.CreatedAt.Equal(by(1).At) {
			return
		}
		own := r.state.Snapshot() // an adopted volume of an earlier app keeps the name
		own.Volumes = slices.DeleteFunc(slices.Clone(own.Volumes), func(v cluster.Volume) bool { return r.state.IsLeftover(&v) })
		own.Archives = slices.DeleteFunc(slices.Clone(own.Archives), func(x cluster.Archive) bool { return r.state.IsLeftoverArchive(&x) })
		r.state = own.State()
		var kept, keptUntilTaken map[string]string
		if rapid.Bool().Draw(rt, "rename") {
			if _, err := r.try(RenameApp{By: g.by(), Name: "blog", To: "journal"}); err != nil {
				return
			}
			renames, keptUntilTaken = renames+1, keptByRename
		} else if r.destroyFully(g.by(), "blog") {
			destroys, kept, keptUntilTaken = destroys+1, keptByDestroy, keptUntilReuse
		} else {
			return
		}
		if left := unexpected(mentions(r.state, "blog"), neverLookedUp, kept, keptUntilTaken); len(left) > 0 {
			rt.Fatalf("the old name is still in %v: handle it in Draft.RenameApp and Draft.RemoveApp", left)
		}
		if _, err := r.try(CreateApp{By: g.by(), Name: "blog"}); err != nil {
			return
		}
		for a := range r.state.Alerts() {
			if !a.Firing() { // it stays only until its targets are notified
				p := r.state.Snapshot()
				p.Alerts = slices.DeleteFunc(slices.Clone(p.Alerts), func(x cluster.Alert) bool { return x.ID == a.ID })
				r.state = p.State()
			}
		}
		left := unexpected(mentions(r.state, "blog"), neverLookedUp, kept)
		if want := []string{"Apps.Name", "Events.App", "Repositories.App"}; !slices.Equal(left, want) {
			rt.Fatalf("the next app of the name is in %v, want %v", left, want)
		}
		for v := range r.state.VolumesOf("blog") {
			if !r.state.IsLeftover(v) {
				rt.Fatalf("the next app of the name owns the volume %s", v.Name)
			}
		}
		for x := range r.state.Archives() {
			if x.App == "blog" && !r.state.IsLeftoverArchive(x) {
				rt.Fatalf("the next app of the name owns the backups of %s", x.Volume)
			}
		}
		for e := range r.state.EventsSince(0) {
			if e.App == "blog" && e.Index != r.state.Index() {
				rt.Fatalf("the next app of the name has the event %q", e.Text)
			}
		}
	})
	if !t.Failed() && (renames == 0 || destroys == 0) {
		t.Errorf("only %d renames and %d destroys were checked", renames, destroys)
	}
}

// forceLevel sets the feature level, as if some servers had not been upgraded, or were by now.
func (r *replica) forceLevel(level int) {
	p := r.state.Snapshot()
	p.Settings.FeatureLevel = level
	r.state = p.State()
}

func TestLeftoversOfOlderServersGrantNothing(t *testing.T) {
	for name, c := range map[string]struct {
		level int
		take  Command
	}{
		"created before the upgrade": {3, CreateApp{By: by(30), Name: "blog"}},
		"created after it":           {4, CreateApp{By: by(30), Name: "blog"}},
		"renamed after it":           {4, RenameApp{By: by(30), Name: "shop", To: "blog"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := withEveryRecord(t)
			role := func(had cluster.Rights) cluster.Role {
				return r.state.RightsAtSignIn(r.state.Provider(), had, []string{"team"}, "maria@example.com").In("blog")
			}
			if got := role(cluster.Rights{}); got != cluster.RoleDeveloper {
				t.Fatalf("the group gives %s in its own app", got)
			}
			r.forceLevel(3)
			if !r.destroyFully(by(20), "blog") || len(r.state.Provider().Groups) != 1 || len(slices.Collect(r.state.Silences())) != 1 {
				t.Fatal("at level 3, a destroy has another result than on older servers")
			}
			r.forceLevel(c.level)
			r.must(c.take)
			var had cluster.Rights
			if c.level == 3 { // an older server has let her in
				had = had.With("blog", cluster.RoleDeveloper)
			} else if len(slices.Collect(r.state.Silences())) > 0 {
				t.Error("the next app's alerts are silenced")
			}
			if got := role(had); got != cluster.RoleNone {
				t.Errorf("the group gives %s in the next app", got)
			}
		})
	}
}

func TestNamedAt(t *testing.T) {
	r := withApp(t)
	r.must(CreateApp{By: by(2), Name: "shop"}, RenameApp{By: by(3), Name: "blog", To: "journal"},
		RenameApp{By: by(4), Name: "shop", To: "blog"})
	got := r.state.NamedAt([]cluster.AppName{"blog", "shop", "journal", "none"})
	if len(got) != 3 || !got["blog"].Equal(by(4).At) || !got["shop"].Equal(by(2).At) || !got["journal"].Equal(by(3).At) {
		t.Errorf("got %v", got)
	}
}
