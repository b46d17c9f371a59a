package builder

import (
	"fmt"
	"os"
	"slices"

	"paas/builder/detect"
	"paas/builder/source"
	"paas/cluster"
)

// noCommand stands in for the command of a Compose service during its build.
const noCommand = "command-of-the-compose-file"

// Service holds the build options of a Compose service.
type Service struct {
	// Dockerfile is a path in the source, and Inline the text of a Dockerfile. Without both, the source is built like
	// that of any app.
	Dockerfile, Inline string
	Target             string
	Args               map[string]string
	// Addressed names the Args that hold the address of a service.
	Addressed []string
	// Secrets are the values that the Dockerfile can mount, by ID. They never become build arguments.
	Secrets map[string]cluster.Redacted
	// HasCommand accepts an image without a command.
	HasCommand bool
	// Assets is cluster.Rollout.Assets, which the leader applies after the build.
	Assets string `cbor:"-"`
}

// secrets returns Secrets. s may be nil.
func (s *Service) secrets() buildConfig {
	if s == nil {
		return nil
	}
	return s.Secrets
}

// settings returns the settings of a build that reads no paas.toml, Procfile or app.json. s may be nil.
func (s *Service) settings() detect.Settings {
	m := &detect.Manifest{}
	if s != nil && s.HasCommand {
		m.Processes = map[cluster.ProcessType]detect.ProcessSettings{cluster.ProcessWeb: {Command: noCommand}}
	}
	return detect.Settings{Manifest: m}
}

// read returns the settings for a source tree. s may be nil.
func (s *Service) read(root *os.Root) (detect.Settings, error) {
	if s == nil || s.Dockerfile == "" && s.Inline == "" {
		return detect.Read(root.FS())
	}
	settings := s.settings()
	settings.DockerfileOrigin = "the Compose file"
	build := &settings.Manifest.Build
	*build = detect.BuildSettings{Method: detect.MethodDockerfile, Dockerfile: s.Dockerfile, Target: s.Target, Args: s.Args}
	if s.Inline != "" {
		build.Dockerfile = source.InlineDockerfile
		if err := root.WriteFile(source.InlineDockerfile, []byte(s.Inline), 0o644); err != nil {
			return settings, fmt.Errorf("write the inline Dockerfile: %w", err)
		}
	}
	return settings, nil
}

// clearCommand removes noCommand from a result, so that a service that loses its command runs the image's.
func (r *Result) clearCommand() {
	if web := r.Processes[cluster.ProcessWeb]; slices.Equal(web.Command, []string{noCommand}) {
		web.Command, web.KeepEntrypoint = nil, false
		r.Processes[cluster.ProcessWeb] = web
	}
}
