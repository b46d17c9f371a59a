package cli

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"
)

func exportConfig(ctx context.Context, in *invocation) error {
	values, err := in.client.ConfigValues(ctx, in.app)
	if err != nil {
		return err
	}
	if in.out.JSON {
		return in.out.Object(values)
	}
	if len(values) == 0 {
		in.out.Notef("No variables are set.\n")
		return nil
	}
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(values)) {
		b.WriteString("export " + key + "=" + exported(values[key]) + "\n")
		if strings.Contains(values[key], "\r\n") {
			in.out.Warnf("%s has Windows line ends, which paas config import reads as plain ones; --json keeps them", key)
		}
	}
	_, err = io.WriteString(in.out.Out, b.String()) // raw: no transliteration
	return err
}

// exported quotes a value so that POSIX shells and dotenv.Parse read the same: a single quote has no place between
// single ones in a .env file, and between double ones both give these backslashes one meaning.
func exported(value string) string {
	if !strings.Contains(value, "'") {
		return "'" + value + "'"
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`, "`", "\\`").Replace(value) + `"`
}
