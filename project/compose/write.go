package compose

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"paas/api"
	"paas/builder/schema"
	"paas/cluster"
)

const header = `# Each ${VARIABLE} stands for a value that was not exported. While it is unset, the app keeps its current value.
# Compare this file with the cluster: paas apply --dry-run
`

// mapping is a YAML mapping that keeps its order and omits zero values.
type mapping struct{ node yaml.Node }

// variable is a string that the loader interpolates. In all other strings, dollar signs are escaped.
type variable string

// MarshalYAML implements yaml.Marshaler.
func (m *mapping) MarshalYAML() (any, error) {
	m.node.Kind = yaml.MappingNode
	return &m.node, nil
}

func (m *mapping) empty() bool { return len(m.node.Content) == 0 }

// put adds a key, even with a zero value.
func (m *mapping) put(key string, value any) *mapping {
	var k, v yaml.Node
	_, _ = k.Encode(key), v.Encode(escape(value)) // strings, numbers and mappings always encode
	if v.Kind == yaml.SequenceNode && !slices.ContainsFunc(v.Content, func(n *yaml.Node) bool { return n.Kind != yaml.ScalarNode }) {
		v.Style = yaml.FlowStyle
	}
	m.node.Content = append(m.node.Content, &k, &v)
	return m
}

// set adds a key unless its value is zero or empty.
func (m *mapping) set(key string, value any) *mapping {
	if sub, ok := value.(*mapping); value == nil || ok && sub.empty() {
		return m
	}
	if _, isText := value.(string); value == "" || !isText && slices.Contains([]string{"0", "0s", "false", "[]"}, fmt.Sprint(value)) {
		return m
	}
	return m.put(key, value)
}

// export adds the keys of paas.toml that are set in record, except those in the list skip.
func (m *mapping) export(keys []schema.Key, record any, skip string) *mapping {
	for _, k := range keys {
		if !among(skip, k.Name) {
			m.set(k.Name, k.Export(record))
		}
	}
	return m
}

func escape(value any) any {
	switch v := value.(type) {
	case string:
		return strings.ReplaceAll(v, "$", "$$")
	case []string:
		list := make([]any, len(v))
		for i, s := range v {
			list[i] = escape(s)
		}
		return list
	case time.Duration:
		return schema.Short(v)
	}
	return value
}

func newMapping() *mapping { return &mapping{} }

// writer is one call of Write.
type writer struct {
	project                              api.Project
	services, volumes, configs, networks *mapping
}

// Write writes an exported project as a Compose file. Loading it gives a project that is equivalent.
func Write(w io.Writer, p api.Project) error {
	x := &writer{p, newMapping(), newMapping(), newMapping(), newMapping()}
	for _, s := range p.Services {
		x.services.put(s.Name, x.service(s))
	}
	file := newMapping().put("name", string(p.Name)).put("services", x.services).
		set("volumes", x.volumes).set("configs", x.configs).set("networks", x.networks)
	if _, err := io.WriteString(w, header); err != nil {
		return err
	}
	encoder := yaml.NewEncoder(w)
	encoder.SetIndent(2)
	return cmp.Or(encoder.Encode(file), encoder.Close())
}

// variableName returns a name that the user's environment is unlikely to have by accident.
func variableName(parts ...string) string {
	return "APP_" + strings.ToUpper(nonWordRE().ReplaceAllString(strings.Join(parts, "_"), "_"))
}

func (x *writer) service(s api.ProjectService) *mapping {
	m, ext := newMapping(), newMapping().put("app", string(s.App))
	switch {
	case s.Database != nil:
		db, settings := s.Database, newMapping()
		for _, name := range slices.Sorted(maps.Keys(db.Settings)) {
			settings.put(name, db.Settings[name])
		}
		m.put("image", cmp.Or(map[string]string{"valkey": "valkey/valkey", "mongodb": "mongo"}[db.Kind], db.Kind)+":"+db.Version)
		ext.put("managed", newMapping().put("kind", db.Kind).put("version", db.Version).set("plan", db.Plan).
			set("standby", db.Standby).set("cache", db.Cache).set("extensions", db.Extensions).set("settings", settings).
			set("disk", db.Disk))
		if db.CPUMilli > 0 {
			reserved := newMapping().put("cpus", fmt.Sprint(float64(db.CPUMilli)/1000))
			m.put("deploy", newMapping().put("resources", newMapping().put("reservations", reserved)))
		}
	case s.Declaration == nil:
		m.put("build", ".")
		ext.put("code", pushedCode).set("processes", x.pushedProcesses(s))
	case s.Image == "":
		m.put("build", ".")
		ext.put("code", keptCode)
	default:
		m.put("image", s.Image)
	}
	if s.Declaration != nil {
		x.process(s, m, ext)
		x.mounts(s, m)
	}
	env, links := newMapping(), newMapping()
	for _, key := range slices.Sorted(maps.Keys(s.Env)) {
		env.put(key, variable("${"+variableName(s.Name, key)+"}"))
	}
	if d := s.Declaration; d != nil && d.Processes[d.Type()].Container != nil {
		env.set("PORT", d.Processes[d.Type()].Container.PortVariable)
	}
	for _, l := range s.Links {
		links.put(l.To, l.Variable)
	}
	m.set("environment", env).set("depends_on", x.dependencies(s))
	x.network(s, m)
	var domains []any
	for _, d := range s.Domains {
		if d.Port == 0 && d.Redirect == "" {
			domains = append(domains, d.Host)
		} else {
			domains = append(domains, newMapping().put("host", d.Host).set("port", d.Port).set("redirect", string(d.Redirect)))
		}
	}
	for _, p := range s.Paths {
		domains = append(domains, pathEntry(p))
	}
	return m.put("x-paas", ext.set("links", links).set("domains", domains).
		set("tcp", writePublicPorts("tcp", s.Ports)).set("udp", writePublicPorts("udp", s.Ports)))
}

// pathEntry returns the entry of x-paas.domains for a path.
func pathEntry(p api.ServicePath) any {
	if p == (api.ServicePath{AddDomain: api.AddDomain{Host: p.Host, Path: p.Path}}) {
		return p.Domain().HostPath()
	}
	return newMapping().set("host", string(p.Host)).set("service", p.Service).put("path", p.Path).set("strip", p.Strip).
		set("port", p.Port).set("redirect", p.Domain().RedirectTarget())
}

func (x *writer) dependencies(s api.ProjectService) *mapping {
	m := newMapping()
	for _, other := range x.project.Services {
		condition := "service_started"
		if other.Declaration != nil && other.Declaration.Once {
			condition = "service_completed_successfully"
		}
		if slices.Contains(s.DependsOn, other.Name) {
			m.put(other.Name, newMapping().put("condition", condition))
		}
	}
	return m
}

// network writes the service's host names. One that is not in the default network has a network of its own.
func (x *writer) network(s api.ProjectService, m *mapping) {
	aliases := slices.DeleteFunc(slices.Clone(s.Aliases), func(a string) bool { return a == strings.ToLower(s.Name) })
	switch {
	case len(s.Aliases) == 0:
		m.put("network_mode", "bridge")
	case len(s.Networks) == 0:
		x.networks.put("only-"+s.Name, newMapping())
		m.put("networks", newMapping().put("only-"+s.Name, newMapping().set("aliases", aliases)))
	case len(aliases) > 0:
		m.put("networks", newMapping().put("default", newMapping().put("aliases", aliases)))
	}
}

// volume declares the volume of a mount, and returns the mount in short syntax.
func (x *writer) volume(m api.ServiceMount) string {
	name := m.Owner + "." + string(m.Volume)
	if !slices.ContainsFunc(x.volumes.node.Content, func(n *yaml.Node) bool { return n.Value == name }) {
		v := newMapping().put("x-paas", newMapping().put("service", m.Owner).put("name", m.Volume).set("disk", m.Location.Disk))
		if dir := m.Location.Directory; dir != "" {
			v.put("driver_opts", newMapping().put("type", "none").put("o", "bind").put("device", dir))
		}
		x.volumes.put(name, v)
	}
	return name + ":" + m.Path
}

func (x *writer) mounts(s api.ProjectService, m *mapping) {
	var volumes []any
	for _, v := range s.Mounts {
		switch c, short := s.Declaration.Container(), x.volume(v); {
		case c.Seeds(v.Path):
			volumes = append(volumes, newMapping().put("type", "volume").put("source", strings.TrimSuffix(short, ":"+v.Path)).
				put("target", v.Path).set("read_only", c.MountsReadOnly(v.Path)).put(seededKey, true))
		case c.MountsReadOnly(v.Path):
			volumes = append(volumes, short+":ro")
		default:
			volumes = append(volumes, short)
		}
	}
	var configs []any
	for i, f := range s.Files {
		name := fmt.Sprint(s.Name, "-file-", i+1)
		x.configs.put(name, newMapping().put("environment", variableName(name)))
		c := newMapping().put("source", name).put("target", f.Path).put("mode", fmt.Sprintf("0%o", f.Mode))
		if f.UID != 0 || f.GID != 0 {
			c.put("uid", fmt.Sprint(f.UID)).put("gid", fmt.Sprint(f.GID))
		}
		configs = append(configs, c)
	}
	m.set("volumes", volumes).set("configs", configs)
}

func (x *writer) pushedProcesses(s api.ProjectService) *mapping {
	types := slices.AppendSeq(slices.Collect(maps.Keys(s.Replicas)), maps.Keys(s.Autoscale))
	volumes := map[cluster.ProcessType][]string{}
	for _, m := range s.Mounts {
		types, volumes[m.Process] = append(types, m.Process), append(volumes[m.Process], x.volume(m))
	}
	slices.Sort(types)
	all := newMapping()
	for _, t := range slices.Compact(types) {
		p := newMapping()
		if n, ok := s.Replicas[t]; ok {
			p.put("replicas", n)
		}
		all.put(string(t), p.set("autoscale", autoscale(s, t)).set("volumes", volumes[t]))
	}
	return all
}

func autoscale(s api.ProjectService, t cluster.ProcessType) *mapping {
	a, ok := s.Autoscale[t]
	if !ok {
		return newMapping()
	}
	return newMapping().put("min", a.Min).put("max", a.Max).export(schema.Autoscale(), a, "min max")
}
