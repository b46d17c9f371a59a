package compose

import (
	"cmp"
	"context"
	"path/filepath"
)

// The sizes that LoadText accepts.
const maxTextBytes, maxTextEnvBytes = 256 << 10, 32 << 10

// LoadText translates a project that consists of one Compose file, o.ExtraFiles and the text of a .env file. It reads
// neither the disk nor the environment and bounds its memory, so a server can call it with the input of a user. It
// ignores the options that name local paths, and Lookup.
func LoadText(ctx context.Context, o Options, content, dotenv []byte) (*Result, error) {
	size := len(content)
	for name, text := range o.ExtraFiles {
		size += len(name) + len(text)
		if !filepath.IsLocal(name) || filepath.Clean(name) == ".env" {
			return nil, invalid("the project cannot have a file named %.100q", name).
				WithHint("use a path within the project, other than .env")
		}
	}
	if size > maxTextBytes || len(dotenv) > maxTextEnvBytes {
		return nil, textBudget().refusal("the limit is %d KiB for the file, and %d KiB for its variables", maxTextBytes>>10, maxTextEnvBytes>>10)
	}
	return Load(ctx, Options{Dir: string(filepath.Separator) + "project", Content: append([]byte{}, content...), Name: o.Name,
		DefaultName: cmp.Or(o.DefaultName, "compose"), Lookup: func(string) (string, bool) { return "", false },
		isolated: true, offers: true, dotenv: dotenv, ExtraFiles: o.ExtraFiles, Profiles: o.Profiles, Skip: o.Skip,
		WebDomains: o.WebDomains, AllowUnset: o.AllowUnset, PathsAsVolumes: o.PathsAsVolumes,
		ManagedDatabases: o.ManagedDatabases, Deployed: o.Deployed, CommandLine: o.CommandLine})
}

// noFiles keeps compose-go from reading the files that a project extends.
type noFiles struct{}

func (noFiles) Accept(string) bool                           { return true }
func (noFiles) Dir(string) string                            { return "" }
func (noFiles) Load(context.Context, string) (string, error) { return "", errOtherFiles() }

func errOtherFiles() error {
	return invalid("the Compose file includes or extends other files").
		WithHint("merge them into one file, or run paas apply in the project's directory")
}
