package rest

import (
	"errors"
	"maps"
	"reflect"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humaecho"

	"paas/cluster"
)

// schemaName is the name of a type, except that Fix is taken by the fixes of a diagnosis.
func schemaName(t reflect.Type, hint string) string {
	if t == reflect.TypeFor[cluster.Fix]() || t == reflect.TypeFor[*cluster.Fix]() {
		return "ErrorFix"
	}
	return huma.DefaultSchemaNamer(t, hint)
}

// humaConfig describes the API; everything that huma would serve by itself is
// off, because only the table's routes exist.
func humaConfig(cfg Config) huma.Config {
	c := huma.DefaultConfig("paas", cfg.Version)
	c.Info.Description = "The API of paas, a self-hosted platform as a service. Authenticate with `Authorization: " +
		"Bearer TOKEN`. Errors are RFC 9457 problem details."
	c.OpenAPIPath, c.DocsPath, c.SchemasPath = "", "", ""
	c.CreateHooks = nil // it would put links made of the Host header into responses
	c.RejectUnknownQueryParameters = true
	c.Formats = maps.Clone(c.Formats)
	for name, f := range c.Formats {
		f.Unmarshal = strictly(f.Unmarshal)
		c.Formats[name] = f
	}
	c.Components.SecuritySchemes = map[string]*huma.SecurityScheme{"token": {Type: "http", Scheme: "bearer"}}
	c.Security = []map[string][]string{{"token": {}}}
	registry := huma.NewMapRegistry("#/components/schemas/", schemaName)
	c.Components.Schemas = registry
	cfg.AliasTypes(registry)
	problem := registry.Schema(reflect.TypeFor[Problem](), true, "Problem")
	c.OnAddOperation = append(c.OnAddOperation, func(_ *huma.OpenAPI, op *huma.Operation) {
		// huma documents its own error model, which never leaves this server.
		op.Responses["default"] = &huma.Response{Description: "An error (RFC 9457 problem details)",
			Content: map[string]*huma.MediaType{ProblemType: {Schema: problem}}}
	})
	c.Transformers = []huma.Transformer{func(hc huma.Context, _ string, v any) (any, error) {
		switch v := v.(type) {
		case *huma.ErrorModel:
			return invalidRequest(registry, hc, v), nil
		case *Problem:
			c := humaecho.UnwrapV4(hc)
			logProblem(c.Request().Context(), cfg.Logger, c.Path(), v.cause)
		}
		return forClient(hc.Header("User-Agent"), v), nil
	}}
	return c
}

// strictly refuses bytes that are no UTF-8. JSON's decoder would put replacement
// characters in their place, and what is kept would not be what was sent.
func strictly(unmarshal func([]byte, any) error) func([]byte, any) error {
	return func(data []byte, v any) error {
		if !utf8.Valid(data) {
			return errors.New("not UTF-8")
		}
		return unmarshal(data, v)
	}
}
