package compose

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"paas/api"
	"paas/builder/detect"
	"paas/builder/schema"
	"paas/cluster"
	"paas/services"
)

// The values of x-paas.code. Without it, image or build provides the code.
const (
	pushedCode = "push" // the app's own source defines its image and processes
	keptCode   = "keep" // the app keeps its image, and the file defines its process
)

// extension is the key x-paas of a service.
type extension struct {
	App  cluster.AppName `json:"app"`
	Code string          `json:"code"`
	// Archive is the path of the output of docker save.
	Archive string `json:"archive"`
	// Public is nil if the service's ports decide.
	Public  *bool              `json:"public"`
	Domains []domain           `json:"domains"`
	TCP     []publicPort       `json:"tcp"`
	UDP     []publicPort       `json:"udp"`
	Links   map[string]*string `json:"links"`
	Managed *managed           `json:"managed"`
	// Setup names the service that must succeed before visitors reach this one.
	Setup string `json:"setup"`
	// Updates is the policy for newer images.
	Updates cluster.UpdatePolicy `json:"updates"`
	// Processes has replicas, autoscale and volumes for the process types of pushed code.
	Processes map[cluster.ProcessType]pushedProcess `json:"processes"`

	// settings holds the keys that paas.toml has too.
	settings map[string]any
}

const extensionKeys = "app archive code public domains tcp udp links managed setup updates processes"

// Some process keys of paas.toml have a counterpart in Compose, which an export uses. x-paas refuses composeOnlyKeys.
const (
	composeOnlyKeys = "command entrypoint init user"
	composeKeys     = composeOnlyKeys + " port memory reservation cpu stop_grace"
)

type domain struct {
	Host     cluster.Hostname `json:"host"`
	Port     int              `json:"port"`
	Redirect string           `json:"redirect"`
	Path     string           `json:"path"`
	Strip    bool             `json:"strip"`
	// Service replaces Host with the default domain of a service.
	Service string `json:"service"`
}

// UnmarshalJSON accepts a host name alone, with or without a path.
func (d *domain) UnmarshalJSON(data []byte) error {
	type fields domain
	if data[0] == '"' {
		return json.Unmarshal(data, &d.Host)
	}
	return decodeJSON(data, (*fields)(d))
}

type publicPort struct {
	Port  json.RawMessage `json:"port"` // 5432 or "2222:22"
	Allow []string        `json:"allow"`
}

type managed struct {
	Kind       string                     `json:"kind"`
	Version    json.RawMessage            `json:"version"`
	Plan       string                     `json:"plan"`
	Standby    json.RawMessage            `json:"standby"`
	Cache      bool                       `json:"cache"`
	Extensions []string                   `json:"extensions"`
	Reuse      bool                       `json:"reuse"`
	Disk       string                     `json:"disk"`
	Settings   map[string]json.RawMessage `json:"settings"`
	off        bool
}

// UnmarshalJSON accepts a boolean too.
func (m *managed) UnmarshalJSON(data []byte) error {
	type fields managed
	if text := string(data); text == "true" || text == "false" {
		m.off = text == "false"
		return nil
	}
	return decodeJSON(data, (*fields)(m))
}

type pushedProcess struct {
	Replicas  *int           `json:"replicas"`
	Autoscale map[string]any `json:"autoscale"`
	Volumes   []string       `json:"volumes"` // "NAME:/PATH"
}

// scalar returns a JSON string, number or boolean as text.
func scalar(raw json.RawMessage) string { return strings.Trim(string(raw), `"`) }

func decodeJSON(data []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	return d.Decode(into)
}

// decode converts a value of the file to a struct, and refuses unknown keys.
func decode(value, into any) error {
	data, err := json.Marshal(value)
	if err == nil {
		err = decodeJSON(data, into)
	}
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return invalid("%s cannot be of type %s", cmp.Or(wrong.Field, "it"), wrong.Value).WithFix("see the keys", "paas help x-paas")
	} else if err != nil {
		return invalid("%s", strings.Replace(err.Error(), "json: unknown field", "unknown key", 1)).WithFix("see the keys", "paas help x-paas")
	}
	return nil
}

func (s *service) readExtension() {
	all, isMapping := s.keys["x-paas"].(map[string]any)
	if !isMapping && s.keys["x-paas"] != nil {
		s.refuseWithFixes("x-paas", offer("see the keys", "paas help x-paas"), "it must be a mapping")
	}
	shared := slices.Concat(schema.Names(schema.Process()), schema.Names(schema.Deploy()))
	s.ext.settings = map[string]any{}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		switch {
		case among(extensionKeys, key):
			s.accept("x-paas."+key, decode(map[string]any{key: all[key]}, &s.ext))
		case among(composeOnlyKeys, key):
			s.refuse("x-paas."+key, "move it out of x-paas", "Compose has its own key %s", key)
		case slices.Contains(shared, key):
			s.ext.settings[key] = all[key]
		default:
			fixes := offer("see the keys", "paas help x-paas")
			if near := cluster.Nearest(key, append(shared, strings.Fields(extensionKeys)...)); len(near) > 0 {
				fixes = cluster.TextOnly("did you mean " + strings.Join(near, " or ") + "?")
			}
			s.refuseWithFixes("x-paas."+key, fixes, "unknown key")
		}
	}
	s.out.Setup = s.ext.Setup
	if s.ext.Updates != "" && s.accept("x-paas.updates", s.ext.Updates.Validate()) {
		s.out.Updates = s.ext.Updates
	}
	if s.ext.App != "" && s.accept("x-paas.app", s.ext.App.Validate()) {
		s.out.App, s.out.Adopt = s.ext.App, true
	}
	if !slices.Contains([]string{"", pushedCode, keptCode}, s.ext.Code) {
		s.refuse("x-paas.code", "", "it must be %s or %s", pushedCode, keptCode)
	}
	for _, to := range slices.Sorted(maps.Keys(s.ext.Links)) {
		variable := s.ext.Links[to]
		s.out.Links = append(s.out.Links, api.ServiceLink{To: to, Variable: *cmp.Or(variable, new(string)), Default: variable == nil})
	}
	s.readManaged()
}

// databaseOf returns the kind and version of managed database that can replace an image, and its extensions.
func databaseOf(image string) (db api.ServiceDatabase) {
	image, _, _ = strings.Cut(image, "@")
	name, tag, _ := strings.Cut(path.Base(image), ":")
	db.Kind = map[string]string{"postgres": "postgres", "postgis": "postgres", "pgvector": "postgres", "mariadb": "mariadb",
		"mysql": "mysql", "mongo": "mongodb", "valkey": "valkey", "redis": "valkey"}[name]
	if name == "postgis" || name == "pgvector" {
		db.Extensions = []string{name}
	}
	recipe, err := services.Find(db.Kind)
	if err != nil || name == "redis" {
		return db
	}
	db.Version = versionRE().FindString(tag)
	for _, v := range recipe.Versions {
		if strings.HasPrefix(db.Version+".", v+".") || strings.HasPrefix(v, db.Version+".") {
			db.Version = v
			break
		}
	}
	return db
}

var versionRE = cluster.Pattern(`[0-9]+(\.[0-9]+)?`)

func (s *service) readManaged() {
	db, m := databaseOf(s.Image), s.ext.Managed
	if m == nil || m.off {
		return
	}
	switch {
	case db.Kind == "mysql" && m.Kind != "mysql": // files that were written before paas had MySQL keep their meaning
		db = (api.ServiceDatabase{Kind: "mariadb"})
		if m.Kind == "" {
			s.note("image", "for MySQL itself, set x-paas: {managed: {kind: mysql}}", "the managed database is mariadb")
		}
	case db.Kind == "valkey" && m.Kind == "" && !strings.HasPrefix(path.Base(s.Image), db.Kind):
		s.note("image", "", "the managed database is %s, which is compatible", db.Kind)
	}
	db.Kind, db.Version, db.Plan, db.Cache = cmp.Or(m.Kind, db.Kind), cmp.Or(scalar(m.Version), db.Version), m.Plan, m.Cache
	db.Extensions, db.Reuse, db.Disk = append(db.Extensions, m.Extensions...), m.Reuse, m.Disk
	s.accept("x-paas.managed.disk", cluster.VolumeLocation{Disk: m.Disk}.Validate())
	for name, value := range m.Settings {
		if db.Settings == nil {
			db.Settings = map[string]string{}
		}
		db.Settings[name] = scalar(value)
	}
	mode, known := map[string]string{"": "", "true": api.StandbyAsync, "async": api.StandbyAsync, "sync": api.StandbySync,
		"false": api.StandbyOff, "off": api.StandbyOff}[scalar(m.Standby)]
	db.Standby, db.CPUMilli, s.out.Database = mode, s.databaseCPU(), &db
	delete(s.ext.settings, "cpu")
	switch {
	case db.Kind == "":
		s.refuse("x-paas.managed", "set its kind to one of: "+strings.Join(services.Kinds(), ", "), "the image is not a known database")
	case !known:
		s.refuse("x-paas.managed.standby", "", "it must be true, false or sync")
	case len(s.ext.settings)+len(s.ext.Domains)+len(s.ext.Links)+len(s.ext.Processes) > 0 || s.ext.Code+s.ext.Archive != "" || s.ext.Public != nil:
		s.refuse("x-paas", "remove the others", "a managed database has only the keys app, cpu, managed and tcp")
	}
}

// manifest reads settings with the parser of paas.toml. The result lacks those that it refuses.
func (s *service) manifest(key string, t cluster.ProcessType, settings map[string]any) *detect.Manifest {
	if len(settings) == 0 {
		return &detect.Manifest{}
	}
	m, name, e := detect.ParseEmbedded(t, settings)
	if e == nil {
		return m
	}
	if _, known := settings[name]; known {
		// The other settings may be invalid too. Those of a job always are without its schedule.
		if name != "schedule" {
			others := maps.Clone(settings)
			delete(others, name)
			m = s.manifest(key, t, others)
		}
		key += "." + name
	}
	s.accept(key, invalid("%s", e.Message).Because("%s", e.Reason).WithFix("see the values", "paas help paas.toml"))
	return cmp.Or(m, &detect.Manifest{})
}

// readPushedProcesses translates x-paas.processes.
func (s *service) readPushedProcesses() {
	if len(s.ext.settings) > 0 {
		s.refuse("x-paas", "move them to the app's paas.toml", "pushed code defines its own settings: %s",
			strings.Join(slices.Sorted(maps.Keys(s.ext.settings)), ", "))
	}
	for _, t := range slices.Sorted(maps.Keys(s.ext.Processes)) {
		p, key := s.ext.Processes[t], "x-paas.processes."+string(t)
		if p.Replicas != nil {
			s.out.Replicas[t] = *p.Replicas
		}
		if p.Autoscale != nil {
			for name, value := range p.Autoscale {
				if n, ok := value.(float64); ok && n == math.Trunc(n) { // JSON has no integers
					p.Autoscale[name] = int64(n)
				}
			}
			if policy := s.manifest(key, t, map[string]any{"autoscale": p.Autoscale}).Processes[t].Autoscale; policy != nil {
				s.out.Autoscale[t] = *policy
			}
		}
		for _, volume := range p.Volumes {
			name, path, _ := strings.Cut(volume, ":")
			s.mountVolume(key+".volumes", name, path, t)
		}
	}
}
