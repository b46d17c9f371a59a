//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
	"paas/project/importer/heroku/herokutest"
)

// herokuModule is Heroku's own Go client, which comes with the schema of the API.
const herokuModule = "github.com/heroku/heroku-go/v6@v6.1.0"

// hyperSchema is a node of a JSON Hyper-Schema.
type hyperSchema struct {
	Ref                                        string `json:"$ref"`
	Type, Enum                                 []any
	Pattern                                    string
	Items                                      *hyperSchema
	AnyOf                                      []*hyperSchema
	Definitions, Properties, PatternProperties map[string]*hyperSchema
	Links                                      []struct {
		Href, Method string
		TargetSchema *hyperSchema
	}
}

func (root *hyperSchema) resolve(s *hyperSchema) *hyperSchema {
	for s.Ref != "" {
		steps := strings.Split(s.Ref, "/definitions/")[1:]
		for s = root; len(steps) > 0; steps = steps[1:] {
			s = s.Definitions[steps[0]]
		}
	}
	return s
}

// check returns the first way in which a value does not follow s. It allows no property that s does not describe.
func (root *hyperSchema) check(s *hyperSchema, value any) error {
	s = root.resolve(s)
	if len(s.AnyOf) > 0 && !slices.ContainsFunc(s.AnyOf, func(s *hyperSchema) bool { return root.check(s, value) == nil }) {
		return fmt.Errorf("%v is none of the alternatives", value)
	}
	kinds := []any{"null"}
	switch v := value.(type) {
	case string:
		kinds[0] = "string"
		if !regexp.MustCompile(s.Pattern).MatchString(v) || s.Enum != nil && !slices.Contains(s.Enum, value) {
			return fmt.Errorf("%q is not allowed", v)
		}
	case bool:
		kinds[0] = "boolean"
	case float64:
		kinds[0] = "number"
		if v == float64(int(v)) {
			kinds = append(kinds, "integer")
		}
	case []any:
		kinds[0] = "array"
		for _, item := range v {
			if err := root.check(s.Items, item); err != nil {
				return err
			}
		}
	case map[string]any:
		kinds[0] = "object"
		if err := root.checkProperties(s, v); err != nil {
			return err
		}
	}
	if s.Type != nil && !slices.ContainsFunc(kinds, func(kind any) bool { return slices.Contains(s.Type, kind) }) {
		return fmt.Errorf("%v is not of type %v", value, s.Type)
	}
	return nil
}

func (root *hyperSchema) checkProperties(s *hyperSchema, object map[string]any) error {
	for key, value := range object {
		property := s.Properties[key]
		for pattern, p := range s.PatternProperties {
			if regexp.MustCompile(pattern).MatchString(key) {
				property = p
			}
		}
		if property == nil && s.AnyOf == nil {
			return fmt.Errorf("there is no property %s", key)
		} else if property == nil {
			continue
		}
		if err := root.check(property, value); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
	}
	return nil
}

func TestTheFakeOfHerokuFollowsItsSchema(t *testing.T) {
	var module struct{ Dir string }
	var root hyperSchema
	if err := json.Unmarshal([]byte(fixture.RunIn(t, t.TempDir(), "go", "mod", "download", "-json", herokuModule)), &module); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(fixture.ReadFile(t, filepath.Join(module.Dir, "schema.json")), &root); err != nil {
		t.Fatal(err)
	}
	targets := map[string]*hyperSchema{}
	for _, resource := range root.Definitions {
		for _, link := range resource.Links {
			if link.Method == "GET" && link.TargetSchema != nil {
				targets[regexp.MustCompile(`\{.*?\}`).ReplaceAllString(link.Href, "shop")] = link.TargetSchema
			}
		}
	}
	for path, resource := range herokutest.New("postgres://db", "redis://kv", 2, 1).Resources {
		var value any
		text, _ := json.Marshal(resource) // plain data
		if err := json.Unmarshal(text, &value); err != nil || targets[path] == nil {
			t.Fatalf("the schema has no GET %s: %v", path, err)
		}
		if err := root.check(targets[path], value); err != nil {
			t.Errorf("GET %s: %v", path, err)
		}
	}
	if root.check(targets["/apps/shop/formation"], []any{map[string]any{"quantity": "2"}}) == nil {
		t.Error("the check accepts a wrong type")
	}
}
