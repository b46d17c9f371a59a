package importer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

const (
	imagesDir = "images"
	// dockerShmBytes is Docker's default size of /dev/shm.
	dockerShmBytes = 64 << 20
)

// Options changes how FromDocker translates.
type Options struct {
	// CopyImages copies all images from the old host, including those that a registry has.
	CopyImages bool
	// KeepDatabases leaves database servers in containers, with their logins.
	KeepDatabases bool
}

// translation is one project of a Docker host.
type translation struct {
	*builder
	Options
	host  *Host
	units []*unit
	// volumes has the name of the volume for each source of a mount.
	volumes     map[string]string
	volumeNames names
}

// FromDocker returns the projects of a host sorted by name, and a note for each container that is in none of them.
func FromDocker(h *Host, o Options) (projects []Project, omitted []Note, err error) {
	units, omitted := h.units()
	h.connect(units)
	taken := names{}
	for _, members := range group(units) {
		wish := projectName(members)
		t := &translation{builder: newBuilder(taken.claim(wish, maxProjectName), members[0].platform), Options: o, host: h,
			units: members, volumes: map[string]string{}, volumeNames: names{}}
		t.Manifest.Destination = h.Destination
		p, err := t.translate(wish)
		if err != nil {
			return nil, nil, err
		}
		projects = append(projects, p)
	}
	slices.SortFunc(projects, func(a, b Project) int { return cmp.Compare(a.Name, b.Name) })
	return projects, omitted, nil
}

func (t *translation) translate(wish string) (Project, error) {
	obstacles, versions := map[*unit]error{}, map[*unit]*managed{}
	for _, u := range t.units {
		versions[u], obstacles[u] = t.chooseDatabase(u)
		u.stores = u.database != nil || obstacles[u] != nil
	}
	nameServices(wish, t.units)
	var public []*unit
	for _, u := range t.units {
		s := &composeService{}
		t.file.Services[u.name] = s
		if aliases := slices.DeleteFunc(slices.Clone(u.hostnames), func(name string) bool { return name == u.name }); len(aliases) > 0 {
			s.Networks = map[string]network{"default": {aliases}}
		}
		if u.database != nil {
			t.addDatabase(u, s, versions[u])
			continue
		}
		if err := obstacles[u]; err != nil {
			t.note(u.name, "it stays a container, because %v. Its files are copied as they are, so stop it before the last copy", err)
		}
		t.addImage(u, s)
		t.addProcess(u, s)
		t.addEnvironment(u, s)
		t.addMounts(u, s)
		if t.addRoutes(u, s) {
			public = append(public, u)
		}
	}
	needed := t.neededBy(public)
	for _, u := range t.units {
		if u.database == nil {
			t.addReplicas(u, t.file.Services[u.name], needed)
		}
	}
	if t.Platform != docker && t.Platform != dockerCompose && t.Platform != swarm {
		t.note(t.Name, "scheduled tasks, release commands, backups and Git sources are settings of %s, which containers do not show", t.Platform)
	}
	return t.finish()
}

var (
	// builtImageRE matches the names that platforms give to the images that they build.
	builtImageRE = cluster.Pattern(`^(dokku/|localhost[:/]|127\.0\.0\.1[:/])|img-captain-`)
	imageNameRE  = cluster.Pattern(`^[a-z0-9][\w./:-]{0,254}$`)
	digestRE     = cluster.Pattern(`@sha256:[0-9a-f]{64}$`)
)

// addImage names the same bytes that the old host runs: by their digest if a registry has them, or else as an archive.
func (t *translation) addImage(u *unit, s *composeService) {
	name, _, _ := strings.Cut(u.Config.Image, "@")
	built := builtImageRE().MatchString(name) || u.platform == kamal && u.project != "" // whose registry needs a login
	for _, known := range u.image.RepoDigests {
		repository, _, _ := strings.Cut(known, "@")
		digest := digestRE().FindString(known)
		same := strings.HasPrefix(strings.TrimPrefix(name, "docker.io/")+":", repository+":")
		if same && digest != "" && imageNameRE().MatchString(name) && !built && !t.CopyImages && u.image.Descriptor == nil {
			s.Image = name + digest
			t.note(u.name, "its image is pinned to the digest that runs now. If the registry is private, log in first: paas registry login --help")
			return
		}
	}
	archives := t.Manifest.Archives
	if i := slices.IndexFunc(archives, func(a Archive) bool { return a.Image == u.Container.Image }); i >= 0 {
		s.Paas.Archive = archives[i].File
	} else {
		s.Paas.Archive = imagesDir + "/" + u.name + ".tar"
		t.Manifest.Archives = append(archives, Archive{u.name, u.key, s.Paas.Archive, u.Container.Image})
	}
	t.note(u.name, "it runs a copy of the image %.100s. To deploy new versions, replace x-paas.archive with build or image", name)
}

// addProcess adds the settings that differ from the image's.
func (t *translation) addProcess(u *unit, s *composeService) {
	own, usual, host := u.Config, u.image.Config, u.HostConfig
	differing := func(own, usual string) string {
		if own == usual {
			return ""
		}
		return literal(own)
	}
	if !slices.Equal(own.Entrypoint, usual.Entrypoint) {
		s.Entrypoint = t.arguments(u, "entrypoint", own.Entrypoint)
		if len(s.Entrypoint) == 0 {
			s.Entrypoint = []string{""}
		}
	}
	if s.Entrypoint != nil || !slices.Equal(own.Cmd, usual.Cmd) {
		s.Command = t.arguments(u, "command", own.Cmd)
	}
	s.User, s.WorkingDir = differing(own.User, usual.User), differing(own.WorkingDir, usual.WorkingDir)
	s.StopSignal, s.Restart = differing(own.StopSignal, usual.StopSignal), "always"
	if own.StopTimeout > 0 {
		s.StopGrace = fmt.Sprintf("%ds", own.StopTimeout)
	}
	s.Init, s.ReadOnly = host.Init != nil && *host.Init, host.ReadonlyRootfs
	if host.Memory > 0 {
		s.MemLimit = fmt.Sprintf("%dm", host.Memory>>20)
	}
	if host.ShmSize > dockerShmBytes {
		s.ShmSize = fmt.Sprintf("%dm", host.ShmSize>>20)
	}
	if h := own.Healthcheck; h != nil && len(h.Test) > 0 && (usual.Healthcheck == nil || !slices.Equal(h.Test, usual.Healthcheck.Test)) {
		s.Healthcheck = &healthcheck{t.arguments(u, "check", h.Test), h.Interval, h.Timeout, h.StartPeriod, h.Retries}
	}
	if len(host.CapAdd) > 0 {
		t.note(u.name, "it loses the capabilities %.200s", strings.Join(host.CapAdd, ", "))
	}
	if len(host.ExtraHosts) > 0 {
		t.note(u.name, "its entries in /etc/hosts are left out, because they may name the old host: %.200s", strings.Join(host.ExtraHosts, ", "))
	}
}

var optionRE = cluster.Pattern(`^(--[a-z-]+|-[a-zA-Z])$`)

// secretWordRE matches names of secrets, logins in addresses, and the short options for passwords of common clients.
var secretWordRE = cluster.Pattern(`(?i)pass|secret|token|key|auth|:[^/\s]*@|(^|\s)(-p\S*[^\s\d]|(-u|--user)[ =]?\S+:|-a )`)

// arguments returns a command line for the Compose file. An argument goes to the .env file if it may have a secret: it
// looks like one, follows an option that does, or has the value of a variable that does.
func (t *translation) arguments(u *unit, key string, words []string) (out []string) {
	for i, word := range words {
		secret := !optionRE().MatchString(word) && secretWordRE().MatchString(strings.Join(words[max(0, i-1):i+1], " "))
		for _, other := range t.units {
			for name, value := range other.env {
				secret = secret || len(value) >= 4 && secretWordRE().MatchString(name) && strings.Contains(word, value)
			}
		}
		if secret {
			out = append(out, t.hide(u.name, fmt.Sprintf("%s_%d_SECRET", key, i+1), word))
		} else {
			out = append(out, literal(word))
		}
	}
	return out
}

func (t *translation) addEnvironment(u *unit, s *composeService) {
	var logins []login
	for _, other := range u.uses {
		if other.database != nil {
			logins = append(logins, other.login())
		}
	}
	t.addVariables(u.name, s, u.env, logins)
	for _, l := range logins {
		for _, text := range t.host.texts(u) {
			if l.isIn(text) {
				t.note(u.name, "its command or a mounted file has the old login of %s; use ${%s} instead", l.service, l.variable("URL"))
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(u.env)) {
		mounted := slices.ContainsFunc(u.Mounts, func(m Mount) bool { return cluster.WithinPath(u.env[key], m.Destination) })
		if strings.HasPrefix(u.env[key], "/run/secrets/") && !mounted {
			t.note(u.name, "%.130s names a Swarm secret, which is not copied; add it under secrets", key)
		}
		if t.host.isNamedIn(u.env[key]) {
			t.note(u.name, "%.130s names the old host. Change it before a rehearsal, which could otherwise write to a database there", key)
		}
	}
}

// neededBy returns the public services, and all that serve them. Another one would do its work twice while the old
// platform runs. depends_on alone is no sign of a server, because files list workers there too.
func (t *translation) neededBy(public []*unit) []*unit {
	needed := slices.Clone(public)
	for i := 0; i < len(needed); i++ {
		for _, u := range needed[i].uses {
			sharesImage := slices.ContainsFunc(t.units, func(o *unit) bool { return o != u && o.Container.Image == u.Container.Image })
			if !slices.Contains(needed, u) && (slices.Contains(needed[i].names, u) || len(u.Config.ExposedPorts) > 0 && !sharesImage) {
				needed = append(needed, u)
			}
		}
	}
	return needed
}

// addReplicas gives a service its replicas if it is needed, and otherwise none.
func (t *translation) addReplicas(u *unit, s *composeService, needed []*unit) {
	count := u.replicas
	if count > 1 && slices.ContainsFunc(s.Volumes, func(v string) bool { return !strings.HasPrefix(v, "./") }) {
		t.note(u.name, "it gets 1 replica instead of %d, because it has a volume", count)
		count = 1
	}
	s.Deploy = (&replicas{count})
	if slices.Contains(needed, u) {
		return
	}
	s.Deploy.Replicas = 0
	t.Manifest.Workers = append(t.Manifest.Workers, Worker{Service: u.name, Replicas: count})
	t.note(u.name, "it has no replicas, so that its work is not done twice. At the switch, set its replicas to %d", count)
}

func (t *translation) clientsOf(u *unit) []*unit {
	return slices.DeleteFunc(slices.Clone(t.units), func(client *unit) bool { return !slices.Contains(client.uses, u) })
}
