package detect

import (
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"paas/builder/schema"
	"paas/builder/tomlfile"
	"paas/cluster"
)

// ParseEmbedded reads the keys of [deploy] and of one process type from a single mapping in another file. An error
// names neither paas.toml nor those tables. badKey is the key of settings that it is about, or "".
func ParseEmbedded(name cluster.ProcessType, settings map[string]any) (_ *Manifest, badKey string, _ *cluster.Error) {
	values := map[string]any{}
	text, err := toml.Marshal(settings) // the round trip gives the values the types and limits of TOML
	if err == nil {
		err = tomlfile.Decode(string(text), &values)
	}
	r := &tomlReader{embedded: true}
	process, deploy := tomlTable{r: r, values: values}, tomlTable{r: r, values: map[string]any{}}
	process.check("", err)
	if err := validType(name); err != nil {
		process.check("", err)
	}
	for key, value := range values {
		if slices.Contains(schema.Names(schema.Deploy()), key) {
			deploy.values[key] = value
			delete(process.values, key)
		}
	}
	m := &Manifest{Processes: map[cluster.ProcessType]ProcessSettings{name: readProcessTable(process, name)}}
	readDeploy(deploy, m)
	if r.err != nil {
		badKey, _, _ = strings.Cut(r.key, ".")
		return nil, badKey, r.err
	}
	return m, "", nil
}
