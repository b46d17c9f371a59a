package importer

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"paas/cluster"
)

// unit is a service of the old host: one container, which stands for all of its replicas.
type unit struct {
	identity
	*Container
	image    Image
	replicas int
	// env has the variables that differ from the image's.
	env map[string]string
	// hostnames are the names at which other containers can reach it, and uses the units that it needs.
	hostnames []string
	uses      []*unit
	// names has those of uses whose host name it has. It only lists the others under depends_on.
	names []*unit
	// name is that of its service in the Compose file.
	name string
	// database is nil unless it becomes a managed database.
	database *Database
	// stores is set for a database server, even if it stays a container.
	stores bool
}

// platformVariableRE matches the variables that describe the old container.
var platformVariableRE = cluster.Pattern(`^(DYNO|KAMAL_(CONTAINER_NAME|HOST)|COOLIFY_(CONTAINER_NAME|RESOURCE_UUID)|DOKKU_.*)$`)

// units returns the services of the host in the order of their keys, and a note for each container that is left out.
func (h *Host) units() (all []*unit, omitted []Note) {
	byKey, running := map[string]*unit{}, map[string]bool{}
	for i := range h.Containers {
		if c := &h.Containers[i]; c.State.Running && temporary(c) == "" {
			running[identify(c).key] = true
		}
	}
	for i := range h.Containers {
		c := &h.Containers[i]
		id := identify(c)
		reason := cmp.Or(temporary(c), hostAccess(c))
		switch {
		case isInfrastructure(c), !c.State.Running && (running[id.key] || temporary(c) != ""): // as after a deployment
		case !c.State.Running:
			omitted = append(omitted, noteOf(c.name(), "it is left out, because it is not running"))
		case reason != "":
			omitted = append(omitted, noteOf(c.name(), "it is left out, because %s", reason))
		case byKey[id.key] != nil:
			byKey[id.key].replicas++
		default:
			byKey[id.key] = h.newUnit(c, id)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		all = append(all, byKey[key])
	}
	slices.SortFunc(omitted, func(a, b Note) int { return cmp.Compare(a.Subject, b.Subject) })
	return all, omitted
}

// Current returns the container of the service that a Manifest names, or nil: one that runs, or else the one that was
// stopped last. Platforms keep those of earlier releases, and of later ones after a rollback.
func (h *Host) Current(key string) (found *Container) {
	for i := range h.Containers {
		switch c := &h.Containers[i]; {
		case temporary(c) != "" || identify(c).key != key:
		case c.State.Running:
			return c
		case found == nil || c.State.FinishedAt.After(found.State.FinishedAt):
			found = c
		}
	}
	return found
}

// hostAccess returns the reason why c could not run without access to its host, or "".
func hostAccess(c *Container) string {
	switch config := c.HostConfig; {
	case config.Privileged:
		return "it is privileged"
	case config.NetworkMode == "host", config.PidMode == "host", strings.HasPrefix(config.NetworkMode, "container:"):
		return "it shares the network or the processes of the host or of another container"
	case len(config.Devices)+len(config.DeviceRequests) > 0:
		return "it uses devices of the host"
	case slices.ContainsFunc(c.Mounts, func(m Mount) bool { return path.Ext(m.Source) == ".sock" }):
		return "it mounts a socket of the host, such as Docker's"
	}
	return ""
}

func (h *Host) newUnit(c *Container, id identity) *unit {
	u := &unit{identity: id, Container: c, image: h.image(c.Image), replicas: 1, env: c.Config.env()}
	defaults := u.image.Config.env()
	maps.DeleteFunc(u.env, func(key, value string) bool {
		usual, set := defaults[key]
		return set && usual == value || platformVariableRE().MatchString(key)
	})
	names := []string{c.name(), c.label(swarmServiceLabel), c.label(composeServiceLabel)}
	for _, network := range c.NetworkSettings.Networks {
		names = append(names, network.Aliases...)
	}
	if id.platform == capRover {
		names = append(names, "srv-captain--"+id.service)
	} else if c.label(dokkuAppLabel) != "" {
		names = append(names, id.project+"."+id.service)
	}
	for i := range h.Containers {
		for _, link := range h.Containers[i].HostConfig.Links { // /TARGET:/CLIENT/ALIAS
			if target, alias, _ := strings.Cut(link, ":"); target == c.Name {
				names = append(names, path.Base(alias))
			}
		}
	}
	for _, name := range names {
		if name = strings.ToLower(name); cluster.ValidAlias(name) {
			u.hostnames = append(u.hostnames, name)
		}
	}
	slices.Sort(u.hostnames)
	u.hostnames = slices.Compact(u.hostnames)
	return u
}

// reaches reports whether u can resolve the names of other.
func (u *unit) reaches(other *unit) bool {
	linked := slices.ContainsFunc(u.HostConfig.Links, func(link string) bool { return strings.HasPrefix(link, other.Name+":") })
	return linked || slices.ContainsFunc(u.networks(), func(n string) bool { return n != "bridge" && slices.Contains(other.networks(), n) })
}

// hostKeyRE matches the variables that hold a host name. Its group is the prefix that the rest of the login has too.
var hostKeyRE = cluster.Pattern(`(?i)^(.*?)(?:HOSTS?(?:_?NAME)?|SERVERS?|ADDR(?:ESS)?|ENDPOINT)$`)

// namesIn returns those host names of u that client has in a place for an address. A bare word elsewhere, such as
// "postgres" or "web", is too common to count.
func (u *unit) namesIn(client *unit, texts []string) (found []string) {
	for _, name := range u.hostnames {
		address := regexp.MustCompile(fmt.Sprintf(`(?i)(//|@|host=|-h ?)%s($|[^\w.:-]|:\d+($|[^\w@]))|(^|[\s,;="'(])%[1]s:\d+($|[^\w@])`, regexp.QuoteMeta(name)))
		used := slices.ContainsFunc(texts, address.MatchString)
		for key, value := range client.env {
			used = used || address.MatchString(value) || hostKeyRE().MatchString(key) && strings.EqualFold(value, name)
		}
		if used {
			found = append(found, name)
		}
	}
	return found
}

// dependsOn reports whether the Compose file of u lists other under depends_on.
func (u *unit) dependsOn(other *unit) bool {
	return u.label(composeProjectLabel) == other.label(composeProjectLabel) && other.label(composeServiceLabel) != "" &&
		strings.Contains(","+u.label("com.docker.compose.depends_on"), ","+other.label(composeServiceLabel)+":")
}

// connect sets unit.uses, and reduces the host names of each unit to those that others use.
func (h *Host) connect(units []*unit) {
	used := map[*unit][]string{}
	for _, u := range units {
		texts := h.texts(u)
		for _, other := range units {
			if other == u || !u.reaches(other) {
				continue
			}
			names := other.namesIn(u, texts)
			if other.project != u.project && other.project != "" { // its own project may have a service of the same name
				names = slices.DeleteFunc(names, func(name string) bool {
					return slices.ContainsFunc(units, func(o *unit) bool { return o.project == u.project && slices.Contains(o.hostnames, name) })
				})
			}
			used[other] = append(used[other], names...)
			if len(names) > 0 || u.dependsOn(other) {
				u.uses = append(u.uses, other)
			}
			if len(names) > 0 {
				u.names = append(u.names, other)
			}
		}
	}
	for _, u := range units {
		u.hostnames = slices.Compact(slices.Sorted(slices.Values(used[u])))
	}
}

// texts returns the command line and the mounted files of u.
func (h *Host) texts(u *unit) []string {
	texts := []string{strings.Join(slices.Concat(u.Config.Entrypoint, u.Config.Cmd), " ")}
	for _, r := range u.mountReports() {
		for _, f := range h.Reports[r.Key] {
			texts = append(texts, string(f.Content))
		}
	}
	return texts
}

// group returns the units of each project. Units that use each other are in one project, because a name reaches no further.
func group(units []*unit) (groups [][]*unit) {
	together := func(a, b *unit) bool {
		accessory := a.platform == kamal && b.platform == kamal && b.project == "" && strings.HasPrefix(b.service, a.label("service")+"-") &&
			!slices.ContainsFunc(units, func(o *unit) bool { return slices.Contains(o.uses, b) })
		return accessory || slices.Contains(a.uses, b) || a.project != "" && a.project == b.project && a.platform == b.platform
	}
	for rest := slices.Clone(units); len(rest) > 0; {
		members := []*unit{rest[0]}
		rest = rest[1:]
		for i := 0; i < len(members); i++ {
			rest = slices.DeleteFunc(rest, func(u *unit) bool {
				joins := together(members[i], u) || together(u, members[i])
				if joins {
					members = append(members, u)
				}
				return joins
			})
		}
		slices.SortFunc(members, func(a, b *unit) int { return cmp.Compare(a.key, b.key) })
		if i := slices.IndexFunc(members, func(u *unit) bool { return u.web }); i > 0 { // shared files and variables get its name
			members[0], members[i] = members[i], members[0]
		}
		groups = append(groups, members)
	}
	return groups
}
