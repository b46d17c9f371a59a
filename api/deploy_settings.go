package api

import (
	"cmp"
	"strings"

	"paas/cluster"
)

// BuildChange changes an app's build settings. An omitted field keeps its value, and "" removes it.
type BuildChange struct {
	StartCommand *string `json:"start_command,omitempty" doc:"The command line of the web process, or of a worker"`
	BuildCommand *string `json:"build_command,omitempty" doc:"A command that builds an app without a Dockerfile"`
	Dockerfile   *string `json:"dockerfile,omitempty" doc:"The path of the Dockerfile in the app's directory"`
	Worker       *bool   `json:"worker,omitempty" doc:"Run only a worker process, which serves no requests"`
	GitHistory   *bool   `json:"git_history,omitempty" doc:"Give builds a .git directory with the commits and tags"`
}

// Apply returns b with the change.
func (c BuildChange) Apply(b cluster.BuildSettings) cluster.BuildSettings {
	value := func(changed *string, old string) string { return strings.TrimSpace(*cmp.Or(changed, &old)) }
	return cluster.BuildSettings{StartCommand: value(c.StartCommand, b.StartCommand), BuildCommand: value(c.BuildCommand, b.BuildCommand),
		Dockerfile: strings.TrimPrefix(value(c.Dockerfile, b.Dockerfile), "./"), Worker: *cmp.Or(c.Worker, &b.Worker),
		GitHistory: *cmp.Or(c.GitHistory, &b.GitHistory)}
}

// DeploySettings change how an app is built and how its web process runs, together with a deployment. Later deployments
// keep them. A nil or zero field leaves the app's setting unchanged.
type DeploySettings struct {
	BuildChange
	Port        int    `json:"port,omitempty"`
	MemoryBytes int64  `json:"memory_bytes,omitempty"`
	CheckPath   string `json:"check_path,omitempty" doc:"The path of an HTTP health check"`
}

// Web returns before with the port, memory and check of s. They are for the web process, or for the worker of a worker app.
func (s DeploySettings) Web(before cluster.ManualSettings) cluster.ManualSettings {
	m := cluster.ManualSettings{Port: s.Port, MemoryBytes: s.MemoryBytes}
	if s.CheckPath != "" {
		m.Check = new(*cmp.Or(before.Check, &cluster.Check{}))
		m.Check.Kind, m.Check.Path, m.Check.Command = cluster.CheckHTTP, s.CheckPath, nil
	}
	return before.Merge(m)
}

// Validate refuses settings that no release can have, so that no build is wasted on them.
func (s DeploySettings) Validate() error {
	web := cluster.Process{Port: cluster.DefaultPort, MemoryBytes: cluster.DefaultMemoryBytes}.With(s.Web(cluster.ManualSettings{}))
	return cmp.Or(s.Apply(cluster.BuildSettings{}).Validate(),
		cluster.ValidateProcesses(map[cluster.ProcessType]cluster.Process{cluster.ProcessWeb: web}))
}
