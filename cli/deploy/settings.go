package deploy

import (
	"cmp"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

func settingsFlags() []cli.Flag {
	return append(command.BuildFlags(), command.PortFlag(), command.MemoryFlag(),
		&cli.StringFlag{Name: "health-check", Usage: "`PATH`: path of an HTTP health check, such as /healthz"})
}

// readSettings reads the settingsFlags.
func readSettings(in *command.Invocation) (api.DeploySettings, error) {
	build, badBuild := in.BuildChange()
	port, badPort := in.Port()
	memory, err := in.Memory()
	s := api.DeploySettings{BuildChange: build, Port: port, MemoryBytes: memory, CheckPath: in.String("health-check")}
	if err == nil && in.IsSet("health-check") {
		err = cluster.ValidateCheckPath(s.CheckPath)
	}
	if in.String("image") != "" && in.String("build-command")+in.String("dockerfile") != "" {
		err = cluster.Invalid("arguments", "a prebuilt image has no build command or Dockerfile").WithHint("omit them, or deploy a directory")
	}
	return s, cmp.Or(badBuild, badPort, err)
}

// readFix adds the changes of a retry to a request.
func readFix(in *command.Invocation, request *api.Rollback) error {
	port, badPort := in.Port()
	memory, badMemory := in.Memory()
	env, err := retryVariables(in, request)
	request.Port, request.MemoryBytes = port, memory
	if len(env) > 0 {
		request.Config = &api.ChangeConfig{Set: env}
	}
	if !request.Again && (in.IsSet("port") || in.IsSet("memory") || in.IsSet("env")) {
		err = cluster.Invalid("arguments", "--port, --memory and --env require --again").Because("they change a release that has failed").
			WithFlags("to roll back the code and keep the current variables", "keep-config")
	}
	return cmp.Or(badPort, badMemory, err)
}

// retryVariables reads --env. On a terminal, it asks for the values of a retry if the flags have only names.
func retryVariables(in *command.Invocation, request *api.Rollback) (map[string]cluster.Redacted, error) {
	names := in.StringSlice("env")
	if request.Again && in.MayAsk() && !strings.Contains(strings.Join(names, " "), "=") {
		return in.AskValues(names)
	}
	return in.Variables()
}
