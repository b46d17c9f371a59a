//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/servertest"
)

// intent is what the change since the last checkpoint may do.
type intent struct {
	// actor has made the change; nil is the cluster's owner.
	actor *modelUser
	// The change may alter or remove the facts that begin with one of asked. It may add facts and releases unless frozen is set.
	asked  []string
	frozen bool
}

// These subjects are no facts, but a change must ask for them in the same way.
const (
	toOpen    = "opening"
	toCross   = "crossing"
	toRegress = "regression"
	toExtend  = "extension"
	toSkip    = "skipped migration"
)

// history is what the model remembers of earlier steps. Apps appear in it with their labels.
type history struct {
	// facts were observed at the last check. Those in optional may vanish, because they belong to a route or a process type.
	facts    map[string]string
	optional map[string]bool
	// views has what the API has last shown of each app.
	views map[string]*appView
	// secrets has the first value of each generated variable.
	secrets map[string]string
	// markers has every secret that has existed, by value. shared has "LABEL VALUE" for each that an app was given.
	markers map[string]marker
	shared  map[string]bool
	// ownRules has the traffic rules that commands have set, and admitted the anonymous requests that reach each running app.
	ownRules map[string]map[string]ownRule
	admitted map[string][]probe
	// migrated and rejected have "LABEL DIGEST" for each image whose migration has succeeded, or that a user has rolled back.
	migrated, rejected map[string]bool
	// unlinked has the apps that have had no database since a command has unlinked theirs. outlived has "LABEL VARIABLE"
	// for the variables that have stayed when an app lost its link.
	unlinked, outlived map[string]bool
	// patches has the patch version of each third-party image by digest, and writers that of the last one in each volume.
	patches map[string]int
	writers map[cluster.VolumeID]int
	// detected has "DIGEST VERSION" for each image that has run, with the version of the detection that built it.
	detected map[string]bool
	// homes has the project of each app and volume, also after the app is gone.
	homes map[string]*modelProject
	// restorePoints has the backupKey of each manual backup. shortestRetention is the lowest value that the setting has had.
	restorePoints     map[string]bool
	shortestRetention time.Duration
	// served has the assets of each app, and by its digest those of each image that has run.
	served map[string][]string
	// cuts counts the replicas of each app that were stopped with open requests.
	cuts map[string]int
	// alertsSeen has the time of the first check that saw each alert.
	alertsSeen map[cluster.AlertID]time.Time
}

func newHistory() history {
	return history{facts: map[string]string{}, optional: map[string]bool{}, views: map[string]*appView{}, secrets: map[string]string{},
		markers: map[string]marker{}, shared: map[string]bool{}, ownRules: map[string]map[string]ownRule{},
		migrated: map[string]bool{}, rejected: map[string]bool{}, patches: map[string]int{}, writers: map[cluster.VolumeID]int{},
		unlinked: map[string]bool{}, outlived: map[string]bool{}, homes: map[string]*modelProject{},
		detected: map[string]bool{}, restorePoints: map[string]bool{}, shortestRetention: cluster.BackupsKept,
		served: map[string][]string{}, cuts: map[string]int{}, alertsSeen: map[cluster.AlertID]time.Time{}}
}

func (m *model) wasAsked(key string) bool {
	return slices.ContainsFunc(m.asked, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// allows reports whether the change may have a risky effect on an app. An agent may neither open nor cross.
func (m *model) allows(app cluster.AppName, risk string) bool {
	return (!m.actor.isAgent() || risk != toOpen && risk != toCross) &&
		(m.wasAsked(m.label(app)+" "+risk) || m.wasAsked(string(app)+" "+risk))
}

func (m *model) recordOptional(key, value string) { m.facts[key], m.optional[key] = value, true }

// check compares the facts with those of the previous check.
func (m *model) check() error {
	if err := m.settle(); err != nil {
		return err
	}
	before := m.facts
	m.facts = map[string]string{}
	if err := m.refreshViews(); err != nil {
		return err
	}
	routes := m.leader().Server.Components().Fleet.Assigner().Routes(m.state()).Table().Routes
	errs := []error{m.observeProjects(before), m.observeApps(), m.observeConnections(), m.observeImages(before), m.observeVolumes(),
		m.observeSettings(), m.checkFloating(), m.observeSignIn(routes), m.checkAccess(routes), m.checkRules(routes), m.checkReach(),
		m.observeWhatIf(), m.observeCatalogs(), m.observeUpdates(), m.observeAssets(), m.observeChannels(), m.checkMemory(),
		m.checkCuts()}
	m.observePaths(routes, before)
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if now, exists := m.facts[key]; now != before[key] && (exists || !m.optional[key]) {
			errs = append(errs, m.checkChange(key, before[key], now))
		}
	}
	for key, value := range m.facts {
		if _, known := before[key]; !known && m.frozen {
			errs = append(errs, fmt.Errorf("%s appeared with %q", key, value))
		}
	}
	return errors.Join(errs...)
}

// checkChange judges the change of a fact. The limits of agents and of protected projects hold whatever the step has asked.
func (m *model) checkChange(key, was, now string) error {
	owner, subject, _ := strings.Cut(key, " ")
	kind, _, _ := strings.Cut(subject, " ")
	switch {
	case kind == "release" && now != "" && !m.frozen:
	case !m.wasAsked(key):
		return fmt.Errorf("%s changed unasked from %q to %q", key, was, now)
	case m.actor.isAgent() && was != "" && (kind == "database" || kind == "volume" ||
		now == "" && slices.Contains([]string{"release", "data", "variable", "jobs", "path", "schedule"}, kind)):
		return fmt.Errorf("an agent has changed %s from %q to %q", key, was, now)
	case m.isProtected(owner) && now == "" && (kind == "release" || kind == "data"):
		return fmt.Errorf("%s was destroyed in a protected project", owner)
	case m.isProtected(owner) && was != "" && (kind == "database" || kind == "volume" || kind == "schedule") &&
		!m.actor.has(cluster.RoleOperator, owner):
		return fmt.Errorf("%s has changed %s in a protected project from %q to %q", m.actor.title, key, was, now)
	}
	return nil
}

func (m *model) observeApps() error {
	var errs []error
	st := m.state()
	for app := range st.Apps() {
		label := m.label(app.Name)
		view := m.views[label]
		for _, replica := range m.replicas(app.Name) {
			errs = append(errs, m.observeMounts(view, replica), m.observeGroups(app, replica))
			if !st.Temporary(app) {
				errs = append(errs, m.observeSecrets(view.app, replica), m.observeProcess(app, replica))
			}
		}
		if st.Temporary(app) {
			continue
		}
		m.facts[label+" release"], m.facts[label+" jobs"] = app.Latest.String(), view.app.Jobs["report"].Schedule
		m.observeDetection(app)
		m.observeTuning(app)
		if _, web := m.current(app.Name).Processes[cluster.ProcessWeb]; web && strings.HasPrefix(serviceOf(app), "worker-") {
			errs = append(errs, fmt.Errorf("the worker %s has a web process", app.Name))
		}
		if st.ServesWeb(app) {
			m.recordOptional(label+" URL", view.app.URL)
			m.recordOptional(label+" visitors", fmt.Sprint("closed: ", m.closed(app.Name)))
		}
		for _, p := range view.app.Ports {
			m.facts[label+" "+p.Title()] = fmt.Sprint(p.Target, p.Allow)
		}
		m.facts[label+" build settings"] = fmt.Sprintf("%+v", view.app.OwnBuildSettings())
	}
	return errors.Join(errs...)
}

// observeProcess records the settings of a replica. However a service got its image, it must have the port of its file.
func (m *model) observeProcess(app *cluster.App, replica mesh.Assignment) error {
	label := m.label(app.Name)
	size := replica.Process.Size()
	size.ReservedBytes = cmp.Or(size.ReservedBytes, size.MemoryBytes) // a process without a reservation reserves its limit
	m.recordOptional(fmt.Sprint(label, " size of ", replica.Type), fmt.Sprint(size.DescribeSizes()))
	m.recordOptional(fmt.Sprint(label, " check of ", replica.Type), replica.Process.Check.String())
	for _, key := range []string{"COLOR", "MARKER", "FROM_FILE"} {
		m.facts[label+" variable "+key] = replica.Env[key].Reveal()
	}
	if serviceOf(app) == "web" && replica.Type == cluster.ProcessWeb && replica.Process.Port != 3000 {
		return fmt.Errorf("%s has the port %d instead of that of its file", app.Name, replica.Process.Port)
	}
	return nil
}

// ask allows the running step to change facts of an app. The subject "" stands for all. An app that does not exist yet
// has its name for a label.
func (m *model) ask(app cluster.AppName, subjects ...string) {
	for _, s := range subjects {
		m.asked = append(m.asked, cmp.Or(m.label(app), string(app))+" "+s)
	}
}

// observeMounts requires that a replica has the volumes that "paas volumes" shows.
func (m *model) observeMounts(view *appView, replica mesh.Assignment) error {
	label, st := m.label(view.app.Name), m.state()
	shown, used := map[string]cluster.VolumeID{}, map[string]cluster.VolumeID{}
	for _, v := range view.volumes {
		if v.Process != replica.Type {
			continue
		}
		shown[v.Path] = v.ID
		if st.Temporary(st.LookupApp(view.app.Name)) {
			continue
		}
		m.facts[label+" volume at "+v.Path] = string(v.ID)
		if slices.ContainsFunc(view.archives, func(x api.ArchiveInfo) bool { return x.Volume == v.Name && x.Scheduled }) {
			m.facts[label+" schedule at "+v.Path] = "on"
		}
	}
	for _, mount := range replica.Mounts {
		used[mount.Path] = mount.Volume
	}
	if !maps.Equal(shown, used) {
		return fmt.Errorf("the volumes of %s show %v, but its replica has %v", view.app.Name, shown, used)
	}
	return nil
}

// observeSecrets requires that a generated value never changes, not even while no app has it.
func (m *model) observeSecrets(app *api.AppInfo, replica mesh.Assignment) error {
	for key, value := range replica.Env {
		if !strings.HasPrefix(key, "GENERATED_") {
			continue
		}
		key = fmt.Sprint(cmp.Or(app.Project, &cluster.ProjectMember{}).Name, " ", key)
		if first := m.secrets[key]; first != "" && first != value.Reveal() {
			return fmt.Errorf("%s of %s has a new value", key, replica.App)
		}
		m.secrets[key] = value.Reveal()
	}
	return nil
}

// observeVolumes records the content of each volume that a node still has. It first writes to those that are new.
func (m *model) observeVolumes() error {
	st := m.state()
	for v := range st.Volumes() {
		if app, err := st.App(v.App); !v.Written || v.Destroyed || m.isLost(v) || err == nil && st.Temporary(app) {
			continue
		}
		disk := m.diskOf(v)
		if st.RefOf(v).Find(disk.Heartbeat().Volumes.Held) < 0 {
			return fmt.Errorf("the node of volume %s of %s does not have it", v.Name, v.App)
		}
		if disk.Read(v.ID) == "" {
			m.write(v)
		}
		m.facts[string(v.ID)+" data"] = titleOf(disk.Read(v.ID))
	}
	return nil
}

func (m *model) diskOf(v *cluster.Volume) *servertest.StubDisk {
	return m.servers[slices.IndexFunc(m.servers, func(h *servertest.Host) bool { return h.Server.Node().ID == v.Node })].Agent.Disk
}

// write gives a volume new content, as its app would, and returns that.
func (m *model) write(v *cluster.Volume) string {
	content := fmt.Sprint("write ", m.next())
	if !m.state().RefOf(v).Database {
		content = servertest.FilesNamed(content)
	}
	servertest.PassTime(logLead)
	m.diskOf(v).Write(v.ID, content)
	m.programs.With(func() {
		m.programs.Log[v.ID] = append(m.programs.Log[v.ID], fmt.Sprintln(time.Now().UnixMilli(), content))
	})
	m.facts[string(v.ID)+" data"] = titleOf(content)
	return content
}

// observeSettings records the cluster's settings, and requires that each router has them.
func (m *model) observeSettings() error {
	all, err := m.client().Settings(m.ctx())
	for _, s := range all {
		m.facts["setting "+s.Name] = s.Value
	}
	for _, h := range m.servers {
		if got, want := h.Agent.Welcome.Load().ACME.Email, m.facts["setting acme-email"]; got != want || got == "" {
			return fmt.Errorf("the router of %s has the ACME account %q, and the setting is %q", h.Name, got, want)
		}
	}
	return err
}
