package effect

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// plainDatabases reads the name of a database from Secret.Key.
func plainDatabases(_ *cluster.State, _ *cluster.App, r *cluster.Release) (Uses, error) {
	all := Uses{}
	for key, value := range r.Config {
		all[key] = Data{Name: value.Key}
	}
	return all, nil
}

// shop returns the service shop-web with its first release.
func shop() (cluster.App, cluster.Release, cluster.Volume) {
	config := map[string]cluster.Secret{"URL": {Key: "database db"}, "LEVEL": {Overrides: true}}
	return cluster.App{ID: "web_1", Name: "shop-web", Current: 1, Config: config, Links: []cluster.Link{{To: "db"}},
			Project: &cluster.ProjectMember{Name: "shop", Service: "web"}, Rejections: []cluster.Rejection{{Digest: "bad"}},
			Ports: []cluster.PublicPort{{Public: 22, Target: 22, Allow: []string{"10.0.0.0/8"}}},
			Traffic: &cluster.TrafficRules{User: "ann", SignIn: true, Except: []string{"/hooks"}, Allow: []string{"10.0.0.0/8"},
				Deny: []string{"10.1.0.0/16"}}},
		cluster.Release{App: "shop-web", Version: 1, Config: config, Prebuilt: "wiki:1.2.3", Image: cluster.Image{Digest: "good"}},
		cluster.Volume{ID: "vol-1", App: "shop-web", Owner: "web_1", Name: "files", Process: "web", Path: "/files", Written: true}
}

type records struct {
	app     cluster.App
	release cluster.Release
	volume  cluster.Volume
}

func kindsAfter(t *testing.T, change func(*records)) string {
	put := func(d *cluster.Draft, r records) *cluster.State {
		d.PutApp(r.app)
		d.PutRelease(r.release)
		d.PutVolume(r.volume)
		return d.State()
	}
	var r records
	d := new(cluster.State).Draft(1)
	d.PutProject(cluster.Project{Name: "shop"})
	d.PutProject(cluster.Project{Name: "shop-staging", Parent: "shop"})
	d.PutApp(cluster.App{Name: "db"})
	d.PutApp(cluster.App{Name: "mail"})
	d.PutApp(cluster.App{Name: "shop-staging-db", Project: &cluster.ProjectMember{Name: "shop-staging"}})
	r.app, r.release, r.volume = shop()
	before := put(d, r)
	r.app, r.release, r.volume = shop()
	r.app.Current, r.release.Version = 2, 2
	change(&r)
	all, err := Of(put(before.Draft(2), r).Since(before), plainDatabases)
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	for _, e := range all {
		kinds = append(kinds, string(e.Kind))
	}
	return strings.Join(kinds, " ")
}

// An approval stores the texts of the effects that it covers, so it would not survive an upgrade that rewords one.
func TestLiftedDenylistsKeepTheTextsOfReleasedVersions(t *testing.T) {
	state := func(old *cluster.State, rules *cluster.TrafficRules) *cluster.State {
		d := old.Draft(old.Index() + 1)
		d.PutApp(cluster.App{Name: "blog", Current: 1, Traffic: rules})
		d.PutRelease(cluster.Release{App: "blog", Version: 1})
		return d.State()
	}
	before := state(&cluster.State{}, &cluster.TrafficRules{Deny: []string{"10.0.0.0/8"}, DenyAgents: []string{"Bot"}, DenyPaths: []string{"/admin"}})
	all, err := Of(state(before, nil).Since(before), plainDatabases)
	if err != nil {
		t.Fatal(err)
	}
	var texts []string
	for _, e := range all {
		texts = append(texts, e.Text)
	}
	want := []string{"admits addresses that blog has denied", "admits user agents that blog has denied", "serves paths that blog has denied"}
	if !slices.Equal(texts, want) {
		t.Errorf("got %q, want %q", texts, want)
	}
}

func TestEffectsFollowFromTheDifference(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*records)
		want   string
	}{
		"the same release":       {func(*records) {}, ""},
		"no rules":               {func(r *records) { r.app.Traffic = nil }, "opens opens opens opens"},
		"a narrower allowlist":   {func(r *records) { r.app.Traffic.Allow = []string{"10.2.0.0/16"} }, ""},
		"a wider allowlist":      {func(r *records) { r.app.Traffic.Allow = []string{"10.0.0.0/7"} }, "opens"},
		"IPv6 in addition":       {func(r *records) { r.app.Traffic.Allow = []string{"10.0.0.0/8", "2001:db8::/32"} }, "opens"},
		"more denied":            {func(r *records) { r.app.Traffic.Deny = []string{"10.0.0.0/9"} }, ""},
		"fewer denied":           {func(r *records) { r.app.Traffic.Deny = []string{"10.1.0.0/24"} }, "opens"},
		"a narrower exception":   {func(r *records) { r.app.Traffic.Except = []string{"/hooks/git"} }, ""},
		"a similar exception":    {func(r *records) { r.app.Traffic.Except = []string{"/hooks2"} }, "opens"},
		"a port for fewer":       {func(r *records) { r.app.Ports[0].Allow = []string{"10.0.0.1"} }, ""},
		"another target port":    {func(r *records) { r.app.Ports[0].Target = 23 }, "opens"},
		"a closed port":          {func(r *records) { r.app.Ports = nil }, "removes"},
		"private, without rules": {func(r *records) { r.app.Traffic, r.release.Declaration = nil, &cluster.Declaration{} }, ""},
		"another database":       {func(r *records) { r.app.Config["URL"] = cluster.Secret{Key: "database other"} }, "moves-data"},
		"a second database":      {func(r *records) { r.app.Config["QUEUE"] = cluster.Secret{Key: "database other"} }, ""},
		"no database":            {func(r *records) { delete(r.app.Config, "URL") }, "detaches-data removes"},
		"no link":                {func(r *records) { r.app.Current, r.app.Links = 1, nil }, "detaches-data removes"},
		"an outside link":        {func(r *records) { r.app.Links = append(r.app.Links, cluster.Link{To: "mail"}) }, "extends"},
		"a link to staging":      {func(r *records) { r.app.Links = append(r.app.Links, cluster.Link{To: "shop-staging-db"}) }, "crosses"},
		"the file's value":       {func(r *records) { r.app.Config["LEVEL"] = cluster.Secret{} }, "resets"},
		"another mount path":     {func(r *records) { r.volume.Path = "/other" }, "detaches-data"},
		"no volume":              {func(r *records) { r.volume.Destroyed = true }, "detaches-data destroys"},
		"no app":                 {func(r *records) { r.app.Destroying = true }, "destroys"},
		"no project":             {func(r *records) { r.app.Project = nil }, "leaves"},
		"rejected code":          {func(r *records) { r.release.Image.Digest = "bad" }, "regresses"},
		"an older image":         {func(r *records) { r.release.Image.Digest, r.release.Prebuilt = "x", "wiki:1.2.2" }, "downgrades"},
		"a newer image":          {func(r *records) { r.release.Image.Digest, r.release.Prebuilt = "x", "wiki:1.10.0" }, ""},
		"a shorter tag":          {func(r *records) { r.release.Image.Digest, r.release.Prebuilt = "x", "wiki:1.2" }, ""},
	} {
		if got := kindsAfter(t, c.change); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestADatabaseIsResizedByItsPlanAndItsStandby(t *testing.T) {
	state := func(old *cluster.State, version cluster.ReleaseVersion, memoryBytes int64, pair *cluster.Pair) *cluster.State {
		d, db := old.Draft(old.Index()+1), &cluster.Service{Kind: "postgres"}
		d.PutApp(cluster.App{Name: "db", Service: db, Current: version, Pair: pair})
		d.PutRelease(cluster.Release{App: "db", Version: version,
			Processes: map[cluster.ProcessType]cluster.Process{db.Process(): {MemoryBytes: memoryBytes}}})
		return d.State()
	}
	empty := &cluster.State{}
	alone, paired := state(empty, 1, 256<<20, nil), state(empty, 1, 256<<20, &cluster.Pair{})
	ending := state(paired, 1, 256<<20, &cluster.Pair{Phase: cluster.PairEnding})
	for _, c := range []struct {
		before      *cluster.State
		memoryBytes int64
		pair        *cluster.Pair
		want        string
	}{
		{empty, 256 << 20, nil, ""},
		{alone, 256 << 20, nil, ""},
		{alone, 512 << 20, nil, "changes the plan of database db: 256 MiB → 512 MiB"},
		{alone, 256 << 20, &cluster.Pair{}, "changes the standby of database db: off → async"},
		{paired, 256 << 20, &cluster.Pair{Sync: true}, "changes the standby of database db: async → sync"},
		{paired, 256 << 20, &cluster.Pair{Phase: cluster.PairPromoting}, ""},
		{paired, 256 << 20, &cluster.Pair{Phase: cluster.PairEnding}, "changes the standby of database db: async → off"},
		{ending, 256 << 20, nil, ""},
	} {
		all, err := Of(state(c.before, 2, c.memoryBytes, c.pair).Since(c.before), nil)
		if got := strings.Join(all.Texts(), "; "); err != nil || got != c.want {
			t.Errorf("got %q, %v; want %q", got, err, c.want)
		}
	}
}

func TestANewVolumeOfAnImageAbandonsTheDataOfADroppedMount(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*records)
		want   string
	}{
		"the image's volume": {func(*records) {}, "moves-data abandons-data"},
		"the file's volume":  {func(r *records) { r.release.Declaration.Mounts = []string{"/files"} }, "moves-data"},
		"a rollback":         {func(r *records) { r.release.RollbackOf = 1 }, "moves-data"},
	} {
		got := kindsAfter(t, func(r *records) {
			r.volume.Name, r.volume.Written = "other", false
			r.release.Declaration, r.release.Origin = &cluster.Declaration{}, &cluster.Origin{Volumes: []string{"/files"}}
			c.change(r)
		})
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyAReplacementOfDataIsAMove(t *testing.T) {
	x, y, outside := Data{Name: "x"}, Data{Name: "y"}, Data{Name: "an unmanaged database", Address: "secret.example.com"}
	for _, c := range []struct {
		before, after Uses
		want          string
	}{
		{Uses{"/a": x}, Uses{"/a": x, "/b": y}, "[]"},
		{Uses{"/a": x, "/b": y}, Uses{"/a": x}, "[]"},
		{Uses{"/a": x}, Uses{"/b": x}, "[]"},
		{Uses{"/a": x}, Uses{"/a": y}, "[moves /a of blog from x to y]"},
		{Uses{"/a": x}, Uses{"/b": y}, "[moves /a of blog from x to y at /b]"},
		{Uses{"/a": x, "/b": y}, Uses{"/a": y, "/b": x}, "[moves /a of blog from x to y moves /b of blog from y to x]"},
		{Uses{"HOST": x}, Uses{"HOST": {}}, "[moves HOST of blog from x to another database]"},
		{Uses{"URL": outside}, Uses{"URL": x}, "[moves URL of blog from an unmanaged database to x]"},
	} {
		f := appChange{finder: &finder{}, name: "blog"}
		f.recordMoves(c.before, c.after)
		if fmt.Sprint(f.found.Texts()) != c.want {
			t.Errorf("%v to %v: got %s, want %s", c.before, c.after, f.found.Texts(), c.want)
		}
	}
}

func TestAnApprovalCoversOnlyItsEffects(t *testing.T) {
	approved, other := Effect{Kind: Opens, App: "blog", Subject: "allow"}, Effect{Kind: Opens, App: "blog", Subject: "sign-in"}
	all := List{approved, other, {Kind: Removes, App: "blog"}}
	if got := Missing((&Terms{Unattended: true, Consent: List{approved}.Covers}).Check(all)); !slices.Equal(got, List{other}) {
		t.Errorf("a commit lacks the approval of %+v", got)
	}
	if err := new(Terms).Check(all); err != nil {
		t.Errorf("a user is refused: %v", err)
	}
}

func TestTheManualHasTheTable(t *testing.T) {
	text, err := os.ReadFile("../../docs/apps/rollbacks.md")
	if err != nil {
		t.Fatal(err)
	}
	words := map[Verdict]string{Refuse: "refused", Allow: "allowed", Ask: "waits", Operator: "operator", Unprotect: "unprotect"}
	for _, kind := range slices.Sorted(maps.Keys(table)) {
		r := table[kind]
		row := fmt.Sprintf("\\| `%s` \\|[^|]+\\| %s \\| %s \\| %s \\|", kind, words[r.Unattended], words[r.Agent], words[r.Protected])
		if !cluster.Pattern(row)().Match(text) {
			t.Errorf("docs/apps/rollbacks.md lacks the row %s", row)
		}
	}
}

func TestExcludingAVolumeFromBackupsEndangersItsData(t *testing.T) {
	off := cluster.Archive{ID: "a", App: "blog", Volume: "data"}
	on, undecided, successor := off, off, off
	on.Scheduled, undecided.Undecided, successor.ID = true, true, "b"
	for name, c := range map[string]struct {
		before []cluster.Archive
		after  cluster.Archive
		want   int
	}{
		"on to off":        {[]cluster.Archive{on}, off, 1},
		"undecided to off": {[]cluster.Archive{undecided}, off, 1},
		"none to off":      {nil, off, 1},
		"a manual backup":  {nil, undecided, 0},
		"off to on":        {[]cluster.Archive{off}, on, 0},
		"off is passed on": {[]cluster.Archive{off}, successor, 0},
	} {
		d := new(cluster.State).Draft(1)
		d.PutSettings(cluster.Settings{FeatureLevel: cluster.FeatureLevel})
		for _, x := range c.before {
			d.PutArchive(x)
		}
		before := d.State()
		d = before.Draft(2)
		d.PutArchive(c.after)
		if all, err := Of(d.State().Since(before), nil); err != nil || len(all.OfKind(EndangersData)) != c.want {
			t.Errorf("%s: %v, %v", name, all, err)
		}
	}
}

func TestAShownMoveCoversNoOtherDestination(t *testing.T) {
	shown := Effect{Kind: MovesData, App: "blog", Subject: "DATABASE_URL", Before: "database a", After: "database b"}
	other := shown
	other.Before = "database c"
	if all := (List{shown}); !all.Covers(shown) || all.Covers(other) {
		t.Error("the data of a move must be compared")
	}
}
