package apps

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"paas/cli/command"
)

func exportConfig(ctx context.Context, in *command.Invocation) error {
	values, err := in.Client.ConfigValues(ctx, in.App)
	if err != nil {
		return err
	}
	if in.Out.JSON {
		return in.Out.Object(values)
	}
	if len(values) == 0 {
		in.Out.Notef("No variables are set.\n")
		return nil
	}
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(values)) {
		b.WriteString("export " + key + "=" + exported(values[key]) + "\n")
		if strings.Contains(values[key], "\r\n") {
			in.Out.Warnf("%s has Windows line ends, which paas config import reads as plain ones; --json keeps them", key)
		}
	}
	_, err = io.WriteString(in.Out.Out, b.String()) // raw: no transliteration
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
