package server

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/project"
	"paas/project/compose"
)

// modelOperation is something that a user does. A refusal is a valid result, and any other error fails the test.
type modelOperation struct {
	weight int
	run    func(m *model, a, b int) error
}

func modelOperations() map[string]modelOperation {
	return withUsers(map[string]modelOperation{
		"deploy":         {2, onApp((*model).deploy)},
		"set a variable": {1, onApp((*model).setVariable)},
		"copy the URL":   {1, onApp((*model).copyURL)},
		"resize":         {1, onApp((*model).resize)},
		"set a check":    {1, onApp((*model).setCheck)},
		"set a job":      {1, onApp((*model).setJob)},
		"remove a job":   {1, onApp((*model).removeJob)},
		"add a path":     {1, onApp((*model).addPath)},
		"remove a path":  {1, onApp((*model).removePath)},
		"set sign-in":    {1, onApp((*model).setSignIn)},
		"restart":        {1, onApp((*model).restartApp)},
		"promote":        {1, onApp((*model).promote)},
		"link":           {2, onApp((*model).link)},
		"link and crash": {1, onApp((*model).linkAndCrash)},
		"open a port":    {1, onApp((*model).openPort)},
		"close a port":   {1, onApp((*model).closePort)},
		"unlink":         {1, onApp((*model).unlink)},

		"set the timeout":      {1, onApp((*model).setTimeout)},
		"set the idle timeout": {1, onApp((*model).setIdleTimeout)},
		"limit the body":       {1, onApp((*model).setMaxBody)},
		"limit connections":    {1, onApp((*model).setMaxConnections)},
		"set a header":         {1, onApp((*model).setHeader)},
		"apply with rules":     {2, (*model).applyWithRules},

		"deploy in a task":      {1, onApp((*model).deployInTask)},
		"retry with a variable": {1, onApp((*model).retryWithAVariable)},
		"roll back":             {6, onApp((*model).rollBack)},
		"roll back and confirm": {1, onApp((*model).rollBackAndConfirm)},
		"apply":                 {4, (*model).apply},
		"apply and confirm":     {2, (*model).applyAndConfirm},
		"prune":                 {1, (*model).prune},

		"apply with a setup job":      {2, (*model).applyWithSetup},
		"apply with a seed":           {1, (*model).applyWithSeed},
		"set build settings":          {1, onApp((*model).setBuildSettings)},
		"deploy with a build command": {1, onApp((*model).deployWithBuildCommand)},
		"set the backup days":         {1, (*model).setBackupDays},
		"set the backup time":         {1, (*model).setBackupTime},

		"restore a database and link it": {2, onApp((*model).restoreAndLink)},
		"restore a volume and attach it": {1, onApp((*model).restoreAndAttach)},
		"restore a volume in place":      {2, onApp((*model).restoreInPlace)},
		"roll back a migration":          {2, onApp((*model).rollBackMigration)},
		"roll back with data":            {1, onApp((*model).rollBackWithData)},
		"reset a database":               {1, onDatabase((*model).resetDatabase)},
		"restore a database in place":    {2, onDatabase((*model).restoreInPlace)},
		"retry a restore in place":       {1, onDatabase((*model).retryRestore)},
		"import a volume":                {2, onApp((*model).importVolume)},
		"attach an old volume":           {1, onApp((*model).attachOld)},
		"rotate":                         {1, onDatabase((*model).rotate)},
		"rename a database":              {1, onDatabase((*model).rename)},

		"label a build node":    {1, (*model).labelBuildNode},
		"deploy across leaders": {1, onApp((*model).deployAcrossLeaders)},

		"rehearse":           {2, onApp((*model).rehearse)},
		"rehearse in a task": {1, onApp((*model).rehearseInTask)},

		"share a variable":     {2, (*model).share},
		"clone":                {2, (*model).cloneShop},
		"write in the clone":   {1, (*model).writeInClone},
		"promote the clone":    {2, (*model).promoteClone},
		"destroy the clone":    {1, (*model).destroyClone},
		"push a commit":        {2, (*model).pushCommit},
		"push a broken commit": {1, (*model).pushBrokenCommit},
		"push a removal":       {1, (*model).pushRemoval},
		"approve the commit":   {1, (*model).approveCommit},

		"rename":               {1, onApp((*model).rename)},
		"detach the volume":    {1, (*model).detach},
		"destroy and recreate": {1, (*model).recreate},
		"review":               {1, (*model).review},
		"end reviews":          {1, (*model).endReviews},
		"change a setting":     {1, (*model).changeSetting},
		"add a catalog":        {2, (*model).addCatalog},
		"update a catalog":     {1, (*model).updateCatalog},
		"remove a catalog":     {1, (*model).removeCatalog},
		"apply with updates":   {2, (*model).applyWithUpdates},
		"open a window":        {4, (*model).openWindow},
		"set an update policy": {1, onApp((*model).setUpdatePolicy)},
		"check the image":      {1, onApp((*model).checkImage)},
		"change the leader":    {2, (*model).changeLeader},
		"restart the leader":   {1, (*model).restartLeader},
	})
}

// newModel starts a cluster with the apps blog and staging, the database db, and the project shop. Only the first
// server has flags for ACME.
func newModel(t *testing.T) *model {
	first := makeHost(t, nil)
	first.catalogs = &movingRepository{}
	first.raftTimeout, first.acme = steadyLead, mesh.ACMESettings{Directory: "https://ca.example.com/directory", Email: "ops@example.com"}
	m := &model{t: t, servers: growGroup(t, first, 3), names: [2]cluster.AppName{"blog", "staging"},
		labels: map[cluster.AppID]string{}, facts: map[string]string{}, secrets: map[string]string{},
		markers: map[string]marker{}, shared: map[string]bool{}, ownRules: map[string]string{}}
	for _, h := range m.servers {
		h.agent.disk.with(func() { h.agent.disk.dump = "empty" })
	}
	schedule := api.BackUp{Action: api.BackUpOn}
	if err := errors.Join(m.create("blog"), m.create("staging"),
		errorOf(m.client().CreateService(m.ctx(), api.CreateService{Kind: "valkey", Name: "db", Plan: "tiny"}, nil)),
		m.link("blog", 0), m.apply(0, 0), m.settle(), m.createUsers(),
		errorOf(m.client().BackUp(m.ctx(), "blog", "data", schedule, nil)),
		errorOf(m.client().BackUp(m.ctx(), "shop-web", "data", schedule, nil))); err != nil {
		t.Fatal(err)
	}
	return m
}

func errorOf[T any](_ T, err error) error { return err }

func pick[T any](all []T, n int) (chosen T) {
	if len(all) == 0 {
		return chosen
	}
	return all[n%len(all)]
}

// onApp runs an operation on blog, staging or the project's web service.
func onApp(run func(*model, cluster.AppName, int) error) func(*model, int, int) error {
	return func(m *model, a, b int) error {
		web := cmp.Or(m.leader().server.Store.State().Members("shop")["web"], &cluster.App{Name: "shop-web"})
		app := pick([]cluster.AppName{m.names[0], m.names[1], web.Name}, a)
		m.title += ": " + string(app)
		return run(m, app, b)
	}
}

func onDatabase(run func(*model, cluster.AppName, int) error) func(*model, int, int) error {
	return func(m *model, a, b int) error {
		m.title += ": " + string(m.database(a))
		return run(m, m.database(a), b)
	}
}

func (m *model) database(n int) cluster.AppName {
	var all []cluster.AppName
	for app := range m.leader().server.Store.State().Apps() {
		if app.Service != nil && app.Child == nil && !inClone(app) {
			all = append(all, app.Name)
		}
	}
	return pick(all, n)
}

// create makes an app with the volume data, which an earlier app may have left.
func (m *model) create(app cluster.AppName) error {
	c := m.client()
	if _, err := c.CreateApp(m.ctx(), api.CreateApp{Name: app}); err != nil {
		return err
	}
	_, err := c.Volume(m.ctx(), app, "data")
	if err != nil {
		_, err = c.CreateVolume(m.ctx(), app, api.CreateVolume{Name: "data"})
	}
	return cmp.Or(err, errorOf(c.AttachVolume(m.ctx(), app, "data", api.AttachVolume{Path: "/data"})),
		m.set(app, "MARKER", fmt.Sprintf("marker-%d-x", m.next())), m.deploy(app, 0))
}

func (m *model) recreate(a, _ int) error {
	app := pick(m.names[:], a)
	m.ask(app, "")
	return cmp.Or(m.client().DestroyApp(m.ctx(), app, app), m.settle(), m.create(app))
}

func (m *model) deploy(app cluster.AppName, _ int) error {
	return m.deployWith(app, api.DeploySettings{})
}

func (m *model) deployWith(app cluster.AppName, s api.DeploySettings) error {
	files := map[string]string{"Procfile": fmt.Sprintln("web: ok", m.next())}
	before := m.leader().server.Store.State()
	dry, refusal := m.client().DeploySource(m.ctx(), app, api.DeploySource{Archive: sourceArchive(m.t, files), Settings: s, DryRun: true}, nil)
	if m.leader().server.Store.State() != before {
		return errors.New("the dry run has changed the state")
	}
	return m.compareWith(app, cmp.Or(dry, &api.DeployResult{}).Preview, refusal, func() error {
		return m.build(app, api.DeploySource{Archive: sourceArchive(m.t, files), Settings: s})
	})
}

func (m *model) promote(app cluster.AppName, n int) error {
	in := api.Promote{From: pick(m.names[:], n+1)}
	return m.previewed(app, api.PreviewRequest{Promote: &in}, func() error { return errorOf(m.client().Promote(m.ctx(), app, in, nil)) })
}

func (m *model) set(app cluster.AppName, key, value string) error {
	in := api.ChangeConfig{Set: map[string]cluster.Redacted{key: cluster.Redacted(value)}}
	return m.previewed(app, api.PreviewRequest{Config: &in}, func() error { return errorOf(m.client().ChangeConfig(m.ctx(), app, in)) })
}

func (m *model) setVariable(app cluster.AppName, n int) error {
	return m.set(app, "COLOR", fmt.Sprint(n))
}

func (m *model) copyURL(app cluster.AppName, _ int) error {
	values, err := m.client().ConfigValues(m.ctx(), app)
	if err != nil {
		return err
	}
	m.ask(app, "copy")
	return m.set(app, "COPIED_URL", values["REDIS_URL"])
}

func (m *model) resize(app cluster.AppName, n int) error {
	m.ask(app, "size")
	return errorOf(m.client().AdjustProcess(m.ctx(), app, "web", api.AdjustProcess{MemoryBytes: int64(40+n) << 20}))
}

func (m *model) setCheck(app cluster.AppName, n int) error {
	m.ask(app, "check")
	return errorOf(m.client().AdjustProcess(m.ctx(), app, "web", api.AdjustProcess{Check: &api.AdjustCheck{Path: fmt.Sprint("/up", n)}}))
}

func (m *model) setJob(app cluster.AppName, n int) error {
	m.ask(app, "jobs")
	in := api.JobChange{Name: "report", Set: &api.SetJob{Command: "ok", Cron: fmt.Sprintf("%d 0 1 6 *", n)}}
	return m.previewed(app, api.PreviewRequest{Job: &in}, func() error { return errorOf(m.client().SetJob(m.ctx(), app, in.Name, *in.Set)) })
}

func (m *model) removeJob(app cluster.AppName, _ int) error {
	m.ask(app, "jobs")
	return errorOf(m.client().RemoveJob(m.ctx(), app, "report"))
}

func (m *model) restartApp(app cluster.AppName, _ int) error {
	in := api.Restart{}
	return m.previewed(app, api.PreviewRequest{Restart: &in}, func() error { return m.client().Restart(m.ctx(), app, in) })
}

func (m *model) rename(app cluster.AppName, _ int) error {
	m.ask(app, "URL")
	to := cluster.AppName(fmt.Sprintf("%.12s-%d", app+"x", m.next()))
	_, err := m.client().RenameApp(m.ctx(), app, api.RenameApp{Name: to})
	if i := slices.Index(m.names[:], app); i >= 0 && err == nil {
		m.names[i] = to
	}
	return err
}

func (m *model) linkTo(app, to cluster.AppName) error {
	m.title += " to " + string(to)
	return errorOf(m.client().Link(m.ctx(), app, api.CreateLink{To: to, Variable: "REDIS_URL", Replace: true}))
}

func (m *model) link(app cluster.AppName, n int) error {
	m.ask(app, "database")
	in := api.CreateLink{To: m.database(n), Variable: "REDIS_URL", Replace: true}
	return m.previewed(app, api.PreviewRequest{Link: &in}, func() error { return m.linkTo(app, in.To) })
}

// linkAndCrash replaces the database of an app in a release that fails.
func (m *model) linkAndCrash(app cluster.AppName, n int) error {
	info, err := m.client().App(m.ctx(), app)
	if err != nil {
		return err
	}
	crash := func(releases ...string) {
		for _, h := range m.servers {
			h.agent.mu.Lock()
			h.agent.crashing = releases
			h.agent.mu.Unlock()
		}
	}
	crash(fmt.Sprintf("%s %s", app, info.Latest+1))
	defer crash()
	return cmp.Or(m.linkTo(app, m.database(n)), m.settle())
}

func (m *model) unlink(app cluster.AppName, n int) error {
	m.ask(app, "database", "host", "copy")
	return errorOf(m.client().Unlink(m.ctx(), app, m.database(n)))
}

func (m *model) rotate(db cluster.AppName, _ int) error {
	return errorOf(m.client().RotatePassword(m.ctx(), db, nil))
}

// rollbackTo chooses among the releases that the app still has, the oldest first. It omits those of
// retryWithAVariable, whose code crashes wherever its variable is missing.
func (m *model) rollbackTo(app cluster.AppName, n int) api.Rollback {
	releases := slices.DeleteFunc(slices.Collect(m.leader().server.Store.State().Releases(app)), func(r *cluster.Release) bool {
		return pick(r.Processes[cluster.ProcessWeb].Command, 0) == "needs"
	})
	r := cmp.Or(pick(releases, n), &cluster.Release{})
	m.title += " to " + r.Version.String()
	m.ask(app, "shared variable") // a rollback holds until the next change
	if r.State == cluster.ReleaseFailed && m.facts[m.label(app)+" database"] == "" {
		m.ask(app, "database") // its first link is tried again
	}
	return api.Rollback{To: r.Version, Again: r.State == cluster.ReleaseFailed}
}

func (m *model) rollBack(app cluster.AppName, n int) error {
	in := m.rollbackTo(app, n)
	return m.previewed(app, api.PreviewRequest{Rollback: &in}, func() error { return errorOf(m.client().Rollback(m.ctx(), app, in)) })
}

func (m *model) rollBackAndConfirm(app cluster.AppName, n int) error {
	request := m.rollbackTo(app, n)
	plan, err := m.client().Preview(m.ctx(), app, api.PreviewRequest{Rollback: &request})
	if err != nil {
		return err
	}
	request.MoveData = m.confirm(plan.Moves)
	return m.compareWith(app, plan, nil, func() error { return errorOf(m.client().Rollback(m.ctx(), app, request)) })
}

// confirm allows exactly the moves of a preview.
func (m *model) confirm(moves []api.DataMove) bool {
	for _, move := range moves {
		m.ask(move.App, "volume at "+move.At, "schedule at "+move.At)
		if move.At == "REDIS_URL" {
			m.ask(move.App, "database")
		}
	}
	return true
}

// modelServices returns the services of the project. The first number chooses a volume, and the second an image.
func modelServices(a, b int) []string {
	return []string{
		fmt.Sprintf(`web: {image: "web:%d", ports: ["3000"], depends_on: [db], volumes: ["%s:/data"],
    environment: {GENERATED_KEY: $SERVICE_PASSWORD_KEY, DB_HOST: $SERVICE_DATABASE_HOST_DB}}`, b%2, pick([]string{"data", "other", "data"}, a)),
		`store: {image: "store:1", volumes: ["rows:/rows"], command: "ok $SERVICE_PASSWORD_STORE",
    environment: {GENERATED_PASSWORD: $SERVICE_PASSWORD_STORE}}`,
		`db: {image: "valkey/valkey", x-paas: {managed: {plan: tiny}}}`,
	}
}

func (m *model) apply(a, b int) error {
	return m.applyServices(modelServices(a, b), func([]api.DataMove) bool { return false })
}

func (m *model) applyAndConfirm(a, b int) error {
	return m.applyServices(modelServices(a, b), m.confirm)
}

func (m *model) prune(a, _ int) error {
	return m.applyServices(slices.Delete(modelServices(0, 0), a%2, a%2+1), m.confirm)
}

func (m *model) applyServices(services []string, confirm func([]api.DataMove) bool) error {
	file := &compose.Result{Project: m.leader().translate("services:\n  " + strings.Join(services, "\n  "))}
	file.Project.Prune = true
	plan, err := m.client().PlanProject(m.ctx(), file.Project)
	if err != nil {
		return err
	}
	if err := project.Refusal(plan); err != nil && m.user != nil && namesARole.MatchString(err.Error()) {
		return errorOf(m.client().PrepareProject(m.ctx(), file.Project, nil))
	} else if err != nil && plan.Verdict != nil && slices.ContainsFunc(plan.Verdict.Unplaced, m.hasUnusedVolumeOnAFullNode) {
		return err
	} else if err != nil {
		return fmt.Errorf("the file can no longer be applied: %v (%+v)", err, plan.Verdict)
	}
	for _, s := range plan.Services {
		for _, c := range s.Changes {
			if c.Subject == "visitors" {
				m.ask(s.App, "visitors")
			}
		}
		if s.Action == api.ActionDestroy {
			m.ask(s.App, "")
		} else if m.facts[m.label(s.App)+" database"] == "" {
			m.ask(s.App, "database") // it was unlinked, and the file links it again
		}
	}
	file.Project.MoveData = confirm(plan.Moves)
	return m.compareWithPlan(plan, func() error {
		return errorOf(project.Apply(m.ctx(), m.client(), file, plan, func(string) func(api.Progress) { return func(api.Progress) {} }))
	})
}

// hasUnusedVolumeOnAFullNode reports whether others have taken the room that a service needs to return to a volume.
func (m *model) hasUnusedVolumeOnAFullNode(u cluster.Unplaced) bool {
	st := m.state()
	for v := range st.VolumesOf(u.App) {
		n, err := st.Node(v.Node)
		if err == nil && n.MemoryBytes-st.ReservedOn(n.ID).MemoryBytes < cluster.ServiceReservedBytes &&
			!slices.ContainsFunc(st.AllocationsOn(n.ID), func(a *cluster.Allocation) bool { return a.App == u.App && a.Live() }) {
			return true
		}
	}
	return false
}

// mounted returns the volume that an app or a database uses.
func (m *model) mounted(app cluster.AppName) (*cluster.Volume, error) {
	for v := range m.leader().server.Store.State().VolumesOf(app) {
		if v.Attached() {
			return v, nil
		}
	}
	return nil, cluster.NotFound("volume", "%s has no volume", app)
}

// backUpAndDamage returns an app's volume, with the content and the time of a backup that it no longer matches.
func (m *model) backUpAndDamage(app cluster.AppName) (v *cluster.Volume, good string, at time.Time, err error) {
	if v, err = m.mounted(app); err != nil {
		return nil, "", at, err
	}
	good = m.write(v)
	_, err = m.client().BackUp(m.ctx(), app, v.Name, api.BackUp{Action: api.BackUpNow}, nil)
	passTime(time.Second)
	at = time.Now()
	passTime(time.Second)
	m.write(v)
	return v, good, at, err
}

func (m *model) wantContent(app cluster.AppName, want string) error {
	v, err := m.mounted(app)
	if err != nil || m.diskOf(v).read(v.ID) != want {
		return fmt.Errorf("%s does not have the restored data; %v", app, err)
	}
	return nil
}

func (m *model) restoreAndLink(app cluster.AppName, n int) error {
	from, to := m.database(n), cluster.AppName(fmt.Sprint("restored-", m.next()))
	_, good, at, err := m.backUpAndDamage(from)
	if err == nil {
		_, err = m.client().CreateService(m.ctx(), api.CreateService{From: from, Name: to, To: at}, nil)
	}
	if err != nil {
		return err
	}
	m.ask(app, "database")
	return cmp.Or(m.wantContent(to, good), m.linkTo(app, to))
}

func (m *model) restoreAndAttach(app cluster.AppName, _ int) error {
	c, to := m.client(), cluster.VolumeName(fmt.Sprint("restored-", m.next()))
	v, good, at, err := m.backUpAndDamage(app)
	if err == nil {
		_, err = c.CopyVolume(m.ctx(), app, v.Name, api.CopyVolume{Action: api.CopyRestore, Name: to, To: at}, nil)
	}
	if err != nil {
		return err
	}
	m.ask(app, "volume")
	return cmp.Or(c.DetachVolume(m.ctx(), app, v.Name, ""), errorOf(c.AttachVolume(m.ctx(), app, to, api.AttachVolume{Path: v.Path})),
		m.wantContent(app, good))
}

// detach leaves staging without a volume, so that its replicas can overlap.
func (m *model) detach(int, int) error {
	v, err := m.mounted(m.names[1])
	if err != nil {
		return err
	}
	m.ask(v.App, "volume", "schedule")
	return m.client().DetachVolume(m.ctx(), v.App, v.Name, "")
}

// attachOld mounts an unattached volume for a moment, which an earlier app may have left.
func (m *model) attachOld(app cluster.AppName, n int) error {
	old := pick(slices.DeleteFunc(slices.Collect(m.leader().server.Store.State().VolumesOf(app)), (*cluster.Volume).Attached), n)
	if old == nil {
		return cluster.NotFound("volume", "%s has no unattached volume", app)
	}
	c := m.client()
	if _, err := c.AttachVolume(m.ctx(), app, old.Name, api.AttachVolume{Path: "/old"}); err != nil {
		return err
	}
	return errors.Join(m.settle(), m.checkReach(), c.DetachVolume(m.ctx(), app, old.Name, ""))
}

// restoreInPlace also undoes the restore if n is odd.
func (m *model) restoreInPlace(app cluster.AppName, n int) error {
	v, good, at, err := m.backUpAndDamage(app)
	if err != nil {
		return err
	}
	m.ask(app, "volume")
	m.takeStarted()
	if _, err := m.client().CopyVolume(m.ctx(), app, v.Name, api.CopyVolume{Action: api.CopyRestore, InPlace: true, To: at}, nil); err != nil {
		return err
	}
	if slices.ContainsFunc(m.takeStarted(), func(a mesh.Assignment) bool { return a.App == app && len(a.Mounts) == 0 }) {
		return fmt.Errorf("%s ran without its volume", app)
	}
	if err := m.wantContent(app, good); err != nil || n%2 == 0 {
		return err
	}
	undo := api.CopyVolume{Action: api.CopyRestore, InPlace: true, From: m.leader().server.Store.State().VolumeByID(app, v.ID).Name}
	return cmp.Or(errorOf(m.client().CopyVolume(m.ctx(), app, v.Name, undo, nil)), m.wantContent(app, m.diskOf(v).read(v.ID)))
}

// retryRestore restores the latest backup in place. The first attempt fails, because the disk is full.
func (m *model) retryRestore(app cluster.AppName, _ int) error {
	v, good, _, err := m.backUpAndDamage(app)
	if err != nil {
		return err
	}
	disk := m.diskOf(v)
	for _, full := range []bool{true, false} {
		disk.with(func() { disk.full = full })
		_, err := m.client().CopyVolume(m.ctx(), app, v.Name, api.CopyVolume{Action: api.CopyRestore, InPlace: true}, nil)
		if (err != nil) != full {
			return fmt.Errorf("the disk is full: %t; the restore returns %v", full, err)
		}
		if err := m.check(); err != nil {
			return err
		}
		m.ask(app, "volume")
	}
	return m.wantContent(app, good)
}

// takeStarted returns the replicas that have started since the last call.
func (m *model) takeStarted() (all []mesh.Assignment) {
	for _, h := range m.servers {
		h.agent.mu.Lock()
		all, h.agent.started = append(all, h.agent.started...), nil
		h.agent.mu.Unlock()
	}
	return all
}

// review gives blog the review app of a new branch, in place of any other. It gets a copy of the data if b is odd.
func (m *model) review(_, b int) error {
	c, app, branch := m.client(), m.names[0], fmt.Sprint("b", m.next())
	_ = c.RemoveReviews(m.ctx(), app) // they may be off
	if err := cmp.Or(m.settle(), m.leader().addBranch(app, branch), errorOf(c.SetReviews(m.ctx(), app, cluster.ReviewSettings{CopyData: b%2 == 1})),
		errorOf(c.DeployReview(m.ctx(), app, api.ReviewRef{ID: cluster.ReviewID("branch:" + branch)}))); err != nil {
		return err
	}
	for range 600 {
		passTime(time.Second)
		list, err := c.Reviews(m.ctx(), app)
		switch {
		case err != nil:
			return err
		case list.Reviews[0].State == api.ReviewLive:
			return m.wantBuildSettings(list.Reviews[0].App, m.buildSettings(app))
		case list.Reviews[0].State == api.ReviewFailed:
			return cluster.Conflict("reviews", "%s", list.Reviews[0].Reason)
		}
	}
	return errors.New("the review app is not deployed")
}

func (m *model) endReviews(int, int) error { return m.client().RemoveReviews(m.ctx(), m.names[0]) }

func (m *model) changeSetting(a, b int) error {
	name, value, _ := strings.Cut(fmt.Sprintf(pick([]string{"acme-email=ops%d@example.com", "trust-proxy=192.0.2.%d", "build-time=1%dm"}, a), b), "=")
	return m.setSetting(name, value)
}

func (m *model) setSetting(name, value string) error {
	m.asked = append(m.asked, "setting "+name)
	return errorOf(m.client().ChangeSettings(m.ctx(), api.ChangeSettings{Set: map[string]cluster.Redacted{name: cluster.Redacted(value)}}))
}

func (m *model) changeLeader(int, int) error {
	return m.withoutEffect((*host).stepDown)
}

func (m *model) restartLeader(int, int) error {
	return m.withoutEffect(func(old *host) error { old.stop(); old.start(); return nil })
}

// withoutEffect requires that an end of the leader's term changes no fact, and replaces no replica.
func (m *model) withoutEffect(endTerm func(*host) error) error {
	m.frozen = true
	m.takeStarted()
	err := endTerm(m.leader())
	passTime(5 * steadyLead)
	if started := m.takeStarted(); len(started) > 0 {
		return fmt.Errorf("a replica of %s was replaced", started[0].App)
	}
	return err
}
