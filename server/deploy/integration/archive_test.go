package integration

import (
	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

func startBuild(h *servertest.Host, app cluster.AppName) command.Command {
	return command.StartBuild{By: control.Platform(), App: app, Node: h.Server.Self}
}
