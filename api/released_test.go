package api_test

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

// schema is a part of an OpenAPI document.
type schema map[string]any

// contract checks that a client written for the released API works with the current one.
type contract struct {
	old, now schema                        // the documents
	broken   func(format string, a ...any) // reports an incompatible change
	compared map[comparison]bool           // named schemas, which may be recursive
}

// comparison identifies a pair of named schemas.
type comparison struct {
	old, now string
	by       party
}

// party is the side that writes a value. The other side must not require a field that the writer may omit.
type party int

const (
	byClient party = iota
	byServer
)

// at returns the part of s below keys, or nil.
func (s schema) at(keys ...string) schema {
	for _, k := range keys {
		s, _ = s[k].(map[string]any)
	}
	return s
}

// texts returns the value of key, a string or a list of strings, as a list.
func (s schema) texts(key string) []string {
	if one, ok := s[key].(string); ok {
		return []string{one}
	}
	var out []string
	for _, x := range s.list(key) {
		out = append(out, fmt.Sprint(x))
	}
	return out
}

func (s schema) list(key string) []any {
	l, _ := s[key].([]any)
	return l
}

// routes compares every operation of the released document.
func (c *contract) routes() {
	for path := range c.old.at("paths") {
		for method := range c.old.at("paths", path) {
			name := strings.ToUpper(method) + " " + path
			old, now := c.old.at("paths", path, method), c.now.at("paths", path, method)
			if now == nil {
				c.broken("%s is gone", name)
				continue
			}
			c.parameters(name, old, now)
			c.bodies(name+": body", old.at("requestBody", "content"), now.at("requestBody", "content"), byClient)
			for status := range old.at("responses") {
				c.bodies(name+": answer "+status, old.at("responses", status, "content"),
					now.at("responses", status, "content"), byServer)
			}
		}
	}
}

// parameters compares the parameters of one operation.
func (c *contract) parameters(name string, old, now schema) {
	released := map[string]schema{}
	for _, p := range old.list("parameters") {
		p := schema(p.(map[string]any))
		released[fmt.Sprint(p["in"], " ", p["name"])] = p
	}
	for _, p := range now.list("parameters") {
		p := schema(p.(map[string]any))
		key := fmt.Sprint(p["in"], " ", p["name"])
		before, known := released[key]
		if p["required"] == true && before["required"] != true {
			c.broken("%s: clients have to send %s now", name, key)
		}
		if known {
			c.values(name+": "+key, before.at("schema"), p.at("schema"), byClient)
			delete(released, key)
		}
	}
	for key := range released {
		c.broken("%s: %s is gone", name, key)
	}
}

// bodies compares the schemas of each media type.
func (c *contract) bodies(name string, old, now schema, by party) {
	for media := range old {
		if _, ok := now[media]; !ok {
			c.broken("%s: %s is gone", name, media)
			continue
		}
		c.values(name, old.at(media, "schema"), now.at(media, "schema"), by)
	}
}

// values compares the values that by may write.
func (c *contract) values(name string, old, now schema, by party) {
	if old == nil {
		return // anything was possible
	}
	from, to := fmt.Sprint(old["$ref"]), fmt.Sprint(now["$ref"])
	if old["$ref"] != nil && now["$ref"] != nil {
		if c.compared[comparison{from, to, by}] {
			return
		}
		c.compared[comparison{from, to, by}] = true
	}
	old, now = resolve(c.old, old), resolve(c.now, now)
	for _, kind := range missing(old, now, "type", by) {
		c.broken("%s: %s is possible on one side only", name, kind)
	}
	if by == byClient {
		c.limits(name, old, now)
	}
	for _, field := range missing(old, now, "required", 1-by) {
		c.broken("%s: field %s is required on one side only", name, field)
	}
	for field := range old.at("properties") {
		if _, ok := now.at("properties")[field]; !ok {
			c.broken("%s: field %s is gone", name, field)
			continue
		}
		c.values(name+"."+field, old.at("properties", field), now.at("properties", field), by)
	}
	c.values(name+"[]", old.at("items"), now.at("items"), by)
	c.values(name+"[key]", old.at("additionalProperties"), now.at("additionalProperties"), by)
}

// limits finds values that were accepted and are not any more.
func (c *contract) limits(name string, old, now schema) {
	if now["enum"] != nil {
		for _, v := range missing(old, now, "enum", byClient) {
			c.broken("%s: %s is not accepted any more", name, v)
		}
	}
	for _, limit := range []string{"minimum", "minLength", "minItems", "maximum", "maxLength", "maxItems"} {
		before, limited := old[limit].(float64)
		if limit == "maximum" && strings.HasSuffix(name, ".port_variable") {
			before, limited = math.MaxUint16, true // released servers decode it as a uint16, but their documents omit that
		}
		after, ok := now[limit].(float64)
		if tighter := after < before == strings.HasPrefix(limit, "max"); ok && (!limited || after != before && tighter) {
			c.broken("%s: %s is %v now", name, limit, after)
		}
	}
}

// missing returns the values that one side may write and the other does not know. For clients these are only in the old
// list; for servers, only in the new one.
func missing(old, now schema, key string, by party) []string {
	writes, knows := old.texts(key), now.texts(key)
	if by == byServer {
		writes, knows = knows, writes
	}
	return slices.DeleteFunc(writes, func(x string) bool { return slices.Contains(knows, x) })
}

// resolve follows a reference into doc.
func resolve(doc, s schema) schema {
	if ref, ok := s["$ref"].(string); ok {
		return doc.at(strings.Split(strings.TrimPrefix(ref, "#/"), "/")...)
	}
	return s
}

// TestReleasedAPIStaysValid holds the documents of commits f6c8638, 1f2dbb25 (format 3), f9b2008f (format 4) and
// 0823e46d (format 5), made like this:
//
//	git show f6c8638:api/testdata/openapi.golden | gzip -9n >api/testdata/released.json.gz
func TestReleasedAPIStaysValid(t *testing.T) {
	for _, name := range []string{"released", "format3", "format4", "format5"} {
		t.Run(name, func(t *testing.T) { checkReleasedAPI(t, "testdata/"+name+".json.gz") })
	}
}

func checkReleasedAPI(t *testing.T, file string) {
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	released, err := io.ReadAll(unzipped)
	if err != nil {
		t.Fatal(err)
	}
	today := fixture.ReadFile(t, "testdata/openapi.golden")
	c := &contract{broken: t.Errorf, compared: map[comparison]bool{}}
	if err := json.Unmarshal(released, &c.old); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(today, &c.now); err != nil {
		t.Fatal(err)
	}
	c.routes()
	if len(c.compared) < 50 {
		t.Errorf("only %d schemas were compared", len(c.compared))
	}
}

// Every kind of change that breaks a client is found.
func TestIncompatibleChangesAreDetected(t *testing.T) {
	const document = `{"paths":{"/x":{"post":{"parameters":[{"in":"query","name":"q","schema":{"type":"integer","maximum":9}}],
		"requestBody":{"content":{"application/json":{"schema":{"type":"object","required":["a"],"properties":{"a":{"type":"string"},"b":{"type":"string","enum":["u","v"]}}}}}},
		"responses":{"200":{"content":{"application/json":{"schema":{"type":"object","required":["c"],"properties":{"c":{"type":"array","items":{"type":"string"}}}}}}}}}}}}`
	for name, change := range map[string][2]string{
		"nothing":                     {"", ""},
		"a route is gone":             {`"/x"`, `"/y"`},
		"a method is gone":            {`"post"`, `"put"`},
		"a parameter is gone":         {`"name":"q"`, `"name":"r"`},
		"a parameter is needed":       {`"name":"q"`, `"name":"q","required":true`},
		"a limit is tighter":          {`"maximum":9`, `"maximum":8`},
		"a field of the body is gone": {`"b":{`, `"d":{`},
		"a field became necessary":    {`["a"]`, `["a","b"]`},
		"a value is refused":          {`["u","v"]`, `["u"]`},
		"an answer's field is gone":   {`"c":{"type":"array"`, `"e":{"type":"array"`},
		"an answer may lack a field":  {`["c"]`, `[]`},
		"an answer has another type":  {`"items":{"type":"string"}`, `"items":{"type":"integer"}`},
		"an answer may be null":       {`"type":"array"`, `"type":["array","null"]`},
	} {
		var old, now schema
		if err := json.Unmarshal([]byte(document), &old); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal([]byte(strings.Replace(document, change[0], change[1], 1)), &now); err != nil {
			t.Fatal(err)
		}
		var found []string
		c := &contract{old: old, now: now, compared: map[comparison]bool{},
			broken: func(f string, a ...any) { found = append(found, fmt.Sprintf(f, a...)) }}
		c.routes()
		if (len(found) > 0) != (name != "nothing") {
			t.Errorf("%s: found %q", name, found)
		}
	}
}
