package mcp

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"paas/api"
	"paas/builder/schema"
	"paas/cli/deploy"
	"paas/cluster"
)

type deployArguments struct {
	inApp
	Dir     string `json:"dir,omitempty" jsonschema:"a directory below the working directory"`
	Image   string `json:"image,omitempty" jsonschema:"a prebuilt image, instead of a directory"`
	Message string `json:"message,omitempty" jsonschema:"describes the release of a directory"`
	Port    uint16 `json:"port,omitempty" jsonschema:"the port on which the app listens, if it ignores $PORT"`
	Memory  string `json:"memory,omitempty" jsonschema:"memory limit of the web process, such as 512M"`
}

func (s *server) deploy(ctx context.Context, in deployArguments) (any, error) {
	return s.upload(ctx, in, "")
}

type rehearseArguments struct {
	inApp
	Dir   string `json:"dir,omitempty"`
	Image string `json:"image,omitempty"`
}

func (s *server) rehearse(ctx context.Context, in rehearseArguments) (any, error) {
	return s.upload(ctx, deployArguments{inApp: in.inApp, Dir: in.Dir, Image: in.Image}, api.RehearseIsolated)
}

// upload deploys a directory or an image, or rehearses that unless mode is "".
func (s *server) upload(ctx context.Context, in deployArguments, mode api.RehearsalMode) (any, error) {
	app, err := s.appOf(in.inApp)
	memory, invalid := memoryOf(in.Memory)
	if err = cmp.Or(err, invalid); err != nil {
		return nil, err
	}
	settings, dir := api.DeploySettings{Port: int(in.Port), MemoryBytes: memory}, ""
	switch {
	case in.Image != "" && in.Dir+in.Message != "":
		return nil, badArgument("image cannot be combined with dir or message")
	case in.Image == "":
		if dir, err = s.localPath(in.Dir); err != nil {
			return nil, err
		}
	}
	return s.perform(ctx, []cluster.AppName{app}, func(ctx context.Context, op *operation) (err error) {
		var res *api.DeployResult
		if in.Image != "" {
			res, err = s.client.DeployImage(ctx, app, api.DeployImage{Image: in.Image, Settings: settings, Rehearse: mode}, op.report)
		} else {
			res, err = deploy.Directory(ctx, s.client, app, dir,
				api.DeploySource{Description: in.Message, Settings: settings, Rehearse: mode}, op.report)
		}
		op.record(res)
		return err
	})
}

// memoryOf returns 0 for "".
func memoryOf(text string) (int64, error) {
	bytes, ok := schema.ParseMemory(text)
	if text != "" && (!ok || bytes <= 0) {
		return 0, badArgument("memory must be a size such as 512M or 2G")
	}
	return bytes, nil
}

// localPath resolves a path that must be the working directory or below it, also through symbolic links.
func (s *server) localPath(name string) (string, error) {
	home, _ := filepath.EvalSymlinks(s.home) // "" if there is none
	if s.home != "" && contains(s.dir, home) || s.dir == filepath.Dir(s.dir) {
		return "", cluster.Invalid("folder", "no local files can be used").
			Because("the working directory is %s, which holds more than a project", s.dir).
			WithHint("configure the MCP client to start paas mcp in the project's directory")
	}
	path := filepath.Clean(name)
	if !filepath.IsAbs(path) {
		path = filepath.Join(s.dir, name)
	}
	resolved, err := filepath.EvalSymlinks(path)
	switch {
	case err == nil && contains(s.dir, resolved):
		return resolved, nil
	case os.IsNotExist(err) && contains(s.dir, path):
		return "", cluster.NotFound("folder", "%.200q not found", name).WithHint("name a path in " + s.dir)
	}
	return "", cluster.Invalid("folder", "%.200q cannot be used", name).Because("it is not in the working directory").
		WithHint("name a path in " + s.dir)
}

// contains reports whether path is dir or below it.
func contains(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}

type rollbackArguments struct {
	inApp
	Release    uint32 `json:"release,omitempty" jsonschema:"default: the last good release before the current one"`
	KeepConfig bool   `json:"keep_config,omitempty" jsonschema:"keep the current variables"`
}

func (s *server) rollback(ctx context.Context, in rollbackArguments) (any, error) {
	return s.release(ctx, in.inApp, func(ctx context.Context, app cluster.AppName) (*api.DeployResult, error) {
		return s.client.Rollback(ctx, app, api.Rollback{To: cluster.ReleaseVersion(in.Release), KeepConfig: in.KeepConfig})
	})
}

type configArguments struct {
	inApp
	Values map[string]cluster.Redacted `json:"values" jsonschema:"by name"`
}

func (s *server) configSet(ctx context.Context, in configArguments) (any, error) {
	if len(in.Values) == 0 {
		return nil, badArgument("values is empty")
	}
	for _, key := range slices.Sorted(maps.Keys(in.Values)) {
		if err := cluster.ValidateConfigKey(key); err != nil {
			return nil, err
		}
	}
	return s.release(ctx, in.inApp, func(ctx context.Context, app cluster.AppName) (*api.DeployResult, error) {
		return s.client.ChangeConfig(ctx, app, api.ChangeConfig{Set: in.Values})
	})
}

// release performs a change that may start a deployment.
func (s *server) release(ctx context.Context, in inApp, change func(context.Context, cluster.AppName) (*api.DeployResult, error)) (any, error) {
	app, err := s.appOf(in)
	if err != nil {
		return nil, err
	}
	return s.perform(ctx, []cluster.AppName{app}, func(ctx context.Context, op *operation) error {
		res, err := change(ctx, app)
		if err == nil && res.Deployment == "" {
			next := "deploy"
			if info, err := s.client.App(ctx, app); err == nil && info.Project != nil && !info.Project.Adopted {
				next = "plan and apply, because its Compose file has its settings"
			}
			op.update(func(o *outcome) { o.Next = "nothing was restarted; if the app is not running yet, call " + next })
		}
		if err != nil {
			return err
		}
		return s.follow(ctx, op, res)
	})
}

// follow waits for the deployment of res, if it has one. res may be nil.
func (s *server) follow(ctx context.Context, op *operation, res *api.DeployResult) error {
	op.record(res)
	if res == nil || res.Deployment == "" {
		return nil
	}
	return s.client.WatchDeployment(ctx, op.apps[0], res.Deployment, op.report)
}

type scaleArguments struct {
	inApp
	Process  cluster.ProcessType `json:"process,omitempty" jsonschema:"default: web"`
	Replicas *uint16             `json:"replicas,omitempty"`
	Memory   string              `json:"memory,omitempty" jsonschema:"such as 512M"`
}

func (s *server) scale(ctx context.Context, in scaleArguments) (any, error) {
	process := cmp.Or(in.Process, cluster.ProcessWeb)
	memory, err := memoryOf(in.Memory)
	switch {
	case err != nil:
		return nil, err
	case (in.Replicas == nil) == (memory == 0): // with both, one could fail after the other has taken effect
		return nil, badArgument("specify either replicas or memory")
	case memory > 0:
		return s.release(ctx, in.inApp, func(ctx context.Context, app cluster.AppName) (*api.DeployResult, error) {
			return s.client.AdjustProcess(ctx, app, process, api.AdjustProcess{MemoryBytes: memory})
		})
	}
	app, err := s.appOf(in.inApp)
	if err != nil {
		return nil, err
	}
	return s.perform(ctx, []cluster.AppName{app}, func(ctx context.Context, op *operation) error {
		if _, err := s.client.Scale(ctx, app, api.Scale{Changes: []api.ScaleChange{{Type: process, Quantity: int(*in.Replicas)}}}); err != nil {
			return err
		}
		return s.client.Settle(ctx, app, []cluster.ProcessType{process}, op.report)
	})
}

func (s *server) restart(ctx context.Context, in inApp) (any, error) {
	app, err := s.appOf(in)
	if err != nil {
		return nil, err
	}
	return s.perform(ctx, []cluster.AppName{app}, func(ctx context.Context, op *operation) error {
		if err := s.client.Restart(ctx, app, api.Restart{}); err != nil {
			return err
		}
		return s.client.Settle(ctx, app, nil, op.report)
	})
}
