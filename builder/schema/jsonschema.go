package schema

// JSONSchema returns a JSON Schema (draft 7) of paas.toml, for editors. It checks names, types and ranges; rules that
// span several keys are left to the parser.
func JSONSchema() map[string]any {
	s := object(Root())
	s["$schema"] = "http://json-schema.org/draft-07/schema#"
	s["title"] = "paas.toml"
	s["definitions"] = map[string]any{"process": object(Process())}
	return s
}

func object(keys []Key) map[string]any {
	properties := map[string]any{}
	for _, k := range keys {
		s := k.valueSchema()
		s["description"] = k.Doc
		if k.Default != "" {
			s["description"] = k.Doc + " Default: " + k.Default + "."
		}
		properties[k.Name] = s
	}
	return map[string]any{"type": "object", "additionalProperties": false, "properties": properties}
}

func (k Key) valueSchema() map[string]any {
	type m = map[string]any
	switch k.Type {
	case Integer:
		return m{"type": "integer", "minimum": k.Min, "maximum": k.Max}
	case Number:
		return m{"type": "number", "exclusiveMinimum": 0}
	case Boolean:
		return m{"type": "boolean"}
	case Duration:
		return m{"type": "string", "pattern": `^\+?([0-9.]+(ns|us|µs|ms|s|m|h))+$`}
	case Size:
		return m{"type": "string", "pattern": `^[0-9]{1,7}(\.[0-9]{1,3})?[KMGTkmgt]([iI]?[bB])?$`}
	case Cores:
		return m{"type": []string{"number", "string"}, "exclusiveMinimum": 0, "exclusiveMaximum": 1000, "pattern": `^[0-9]+m$`}
	case Percent:
		return m{"type": []string{"integer", "string"}, "minimum": 0, "maximum": 99, "pattern": `^ *[0-9]{1,2} *%? *$`}
	case List:
		return m{"type": "array", "items": m{"type": "string"}}
	case Variables:
		return m{"type": "object", "additionalProperties": m{"type": []string{"string", "number", "boolean"}}}
	case Table:
		return object(k.Keys)
	case Shorthand:
		return m{"anyOf": []m{k.Keys[0].valueSchema(), object(k.Keys)}}
	case Processes:
		commandOrTable := []m{{"type": "string", "minLength": 1}, {"$ref": "#/definitions/process"}}
		return m{"type": "object", "additionalProperties": m{"anyOf": commandOrTable}}
	}
	if k.Values != nil {
		return m{"type": "string", "enum": k.Values}
	}
	return m{"type": "string", "minLength": 1}
}
