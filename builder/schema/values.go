package schema

import (
	"cmp"
	"encoding"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/builder/plain"
	"paas/cluster"
)

// The limits of a command line, and of a value of type Cores.
const (
	MaxCommandBytes = 8 << 10
	MaxCPUMilli     = 1000_000
)

// Decode checks a TOML value, stores it in k's field of the struct that record points to, and returns it. path names the
// key in errors. Tables are returned unchecked.
func (k Key) Decode(path string, value, record any) (any, error) {
	value, err := k.parse(path, value)
	if err == nil && k.Convert != nil {
		value, err = k.Convert(value)
	}
	if err != nil || k.Field == "" {
		return value, err
	}
	field := reflect.ValueOf(record).Elem().FieldByName(k.Field)
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
		field = field.Elem()
	}
	if enum, ok := field.Addr().Interface().(encoding.TextUnmarshaler); ok && k.Values != nil {
		return value, enum.UnmarshalText([]byte(value.(string)))
	}
	field.Set(reflect.ValueOf(value).Convert(field.Type()))
	return value, nil
}

// Export returns k's field of the struct record as users write it, or nil if it is zero or k has none.
func (k Key) Export(record any) any {
	field := reflect.ValueOf(record).FieldByName(k.Field)
	if k.Field == "" || field.IsZero() {
		return nil
	}
	field = reflect.Indirect(field)
	switch k.Type {
	case String:
		return fmt.Sprint(field)
	case Duration:
		return Short(time.Duration(field.Int()))
	case Size:
		return strings.TrimSuffix(fmt.Sprintf("%.3f", float64(field.Int())/(1<<20)), ".000") + "M"
	case Cores:
		return fmt.Sprint(field, "m")
	case List:
		var list []string
		for _, item := range field.Seq2() {
			list = append(list, fmt.Sprint(item))
		}
		return list
	}
	return field.Interface()
}

func (k Key) parse(path string, value any) (any, error) {
	wrong := func(want, example string) error {
		return invalid("%s must be %s", path, want).WithHint("write it as " + k.Name + " = " + example)
	}
	text, isText := value.(string)
	n, isInteger := value.(int64)
	switch k.Type {
	case String:
		if !isText {
			return nil, wrong("a string", strconv.Quote(fmt.Sprint(value)))
		}
		return text, k.checkText(path, text)
	case Integer:
		if !isInteger || n < int64(k.Min) || n > int64(k.Max) {
			return nil, invalid("%s must be an integer from %d to %d", path, k.Min, k.Max)
		}
	case Number:
		if f, _ := value.(float64); !(f > 0 || n > 0) {
			return nil, invalid("%s must be a number greater than 0", path)
		}
	case Boolean:
		if _, ok := value.(bool); !ok {
			return nil, wrong("true or false", "true")
		}
	case Duration:
		if d, err := time.ParseDuration(text); err == nil && d > 0 && d <= k.MaxDuration {
			return d, nil
		}
		return nil, wrong("a duration of at most "+Short(k.MaxDuration), `"30s"`)
	case Size:
		if bytes, ok := ParseMemory(text); ok {
			return bytes, nil
		}
		return nil, wrong("a memory size from 8M to 4T", `"256M"`)
	case Cores:
		if milli, ok := parseCores(value); ok && milli >= 1 && milli <= MaxCPUMilli {
			return milli, nil
		}
		return nil, wrong("a number of CPUs", "0.5 or "+k.Name+` = "500m"`)
	case Percent:
		if isText || isInteger {
			return cluster.ParsePercent(fmt.Sprint(value))
		}
		return nil, wrong("a percentage of requests", k.Example)
	case List:
		if list, ok := parseList(value); ok {
			return list, nil
		}
		return nil, wrong("a list of strings", k.Example)
	}
	return value, nil
}

func invalid(message string, args ...any) *cluster.Error {
	return cluster.Invalid("process", message, args...)
}

func (k Key) checkText(path, text string) error {
	switch {
	case text == "":
		return invalid("%s is empty", path).WithHint("remove the line, or give it a value")
	case k.MaxBytes > 0 && (len(text) > k.MaxBytes || strings.ContainsRune(text, 0)):
		return invalid("%s is too long or contains a NUL byte", path)
	case k.Values != nil && !slices.Contains(k.Values, text):
		hint := k.Hint
		if near := cluster.Nearest(text, k.Values); hint == "" && len(near) > 0 {
			hint = "did you mean " + near[0] + "?"
		}
		return invalid("unknown %s %s", cmp.Or(k.Noun, k.Name), plain.Quote(text)).
			Because("valid values: %s", strings.Join(k.Values, ", ")).WithHint(hint)
	}
	return nil
}

// ParseMemory parses a value of type Size, which is from 8M to 4T.
func ParseMemory(text string) (bytes int64, ok bool) {
	bytes, ok = cluster.ParseBytes(text)
	return bytes, ok && bytes >= 8<<20 && bytes <= 4<<40
}

func parseCores(value any) (milli int64, ok bool) {
	switch v := value.(type) {
	case int64:
		return v * 1000, v < 1000
	case float64:
		return int64(math.Round(v * 1000)), v < 1000
	case string:
		milli, err := strconv.ParseInt(strings.TrimSuffix(v, "m"), 10, 32)
		return milli, err == nil && strings.HasSuffix(v, "m")
	}
	return 0, false
}

func parseList(value any) (list []string, ok bool) {
	items, ok := value.([]any)
	for _, item := range items {
		text, isText := item.(string)
		list, ok = append(list, text), ok && isText
	}
	return list, ok
}

// checked makes a Key.Convert that keeps a valid string.
func checked[S ~string](validate func(S) error) func(any) (any, error) {
	return func(v any) (any, error) { return v, validate(S(v.(string))) }
}

// parsed makes a Key.Convert from a parser.
func parsed[In string | []string, Out any](parse func(In) (Out, error)) func(any) (any, error) {
	return func(v any) (any, error) { return parse(v.(In)) }
}

func prefixes(key string) func(any) (any, error) {
	return parsed(func(list []string) ([]string, error) { return cluster.ParsePrefixes(key, list) })
}

func validateUser(user string) error { return (&cluster.Container{User: user}).Validate() }

func parseConstraints(list []string) (all []cluster.Constraint, err error) {
	if len(list) > cluster.MaxConstraints {
		return nil, invalid("constraints must be a list of at most %d constraints", cluster.MaxConstraints)
	}
	for _, text := range list {
		c, err := cluster.ParseConstraint(text)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}
