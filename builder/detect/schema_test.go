package detect

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"testing"
	"time"

	"paas/builder/schema"
)

// companions are lines without which a key, or a key with a certain value, is not valid.
var companions = map[string]string{
	`build.method="image"`:             `image = "blog"`,
	`build.method="buildpacks"`:        `builder = "builder"`,
	`process.web.check.kind="command"`: `command = "true"`,
	"process.web.traffic.except":       "sign_in = true",
	"deploy.canary_time":               "canary = 10",
	"process.web.autoscale.idle":       "min = 0",
	"process.web.autoscale.query":      "target = 1",
	"process.web.autoscale.target":     `query = "up"`,

	"process.job.timeout":               `schedule = "@daily"`,
	"process.job.schedule.timezone":     `cron = "@daily"`,
	"process.job.schedule.concurrency":  `cron = "@daily"`,
	"process.job.schedule.missed_fires": `cron = "@daily"`,
}

func eachKey(table string, keys []schema.Key, f func(table string, k schema.Key)) {
	for _, k := range keys {
		switch k.Type {
		case schema.Shorthand:
			eachKey("process.job."+k.Name, k.Keys, f)
		case schema.Table:
			eachKey(join(table, k.Name), k.Keys, f)
		case schema.Processes:
			if k.Name == "process" {
				eachKey("process.web", k.Keys, f)
			}
		default:
			if table == "process.web" && k.Name == "timeout" {
				f("process.job", k)
				continue
			}
			f(table, k)
		}
	}
}

// The reference and the JSON Schema are generated from the key table, so its examples and ranges must be the parser's.
func TestParserAgreesWithTheSchema(t *testing.T) {
	eachKey("", schema.Root(), func(table string, k schema.Key) {
		path, head := join(table, k.Name), ""
		if table != "" {
			head = "[" + table + "]\n"
		}
		parse := func(value string) (*Manifest, error) {
			return ParseManifest(fmt.Appendf(nil, "%s%s = %s\n%s%s\n", head, k.Name, value, companions[path], companions[path+"="+value]))
		}
		valid, invalid := []string{k.Example}, []string{"1979-05-27"}
		for _, v := range k.Values {
			valid, invalid = append(valid, strconv.Quote(v)), append(invalid, strconv.Quote(v+"x"))
		}
		switch k.Type {
		case schema.Integer:
			valid = append(valid, strconv.Itoa(k.Min), strconv.Itoa(k.Max))
			invalid = append(invalid, strconv.Itoa(k.Min-1), strconv.Itoa(k.Max+1))
		case schema.Duration:
			valid = append(valid, strconv.Quote(schema.Short(k.MaxDuration)))
			invalid = append(invalid, strconv.Quote((k.MaxDuration + time.Second).String()))
		}
		for _, value := range valid {
			if _, err := parse(value); err != nil {
				t.Errorf("%s = %s: %v", path, value, err)
			}
		}
		for _, value := range invalid {
			if _, err := parse(value); err == nil {
				t.Errorf("%s = %s is accepted", path, value)
			}
		}
		with, _ := parse(k.Example)
		if without, _ := ParseManifest([]byte(head + companions[path])); reflect.DeepEqual(with, without) {
			t.Errorf("%s is in the schema, but the parser ignores it", path)
		}
	})
}

func TestExportedKeysReadBackTheSame(t *testing.T) {
	for _, k := range schema.Process() {
		if k.Field == "" {
			continue
		}
		want, err := ParseManifest(fmt.Appendf(nil, "process.web.%s = %s", k.Name, k.Example))
		if err != nil {
			t.Fatal(err)
		}
		value, _ := json.Marshal(k.Export(processOf(want))) // TOML writes these values like JSON
		got, err := ParseManifest(fmt.Appendf(nil, "process.web.%s = %s", k.Name, value))
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s = %s is exported as %s: %v", k.Name, k.Example, value, err)
		}
	}
}
