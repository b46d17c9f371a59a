package integration

import (
	"testing"

	"paas/cluster"
	"paas/server/control"
	"paas/server/servertest"
	"paas/store/command"
)

// pendingMove is a move of the volumes data and more of blog, which a test takes from phase to phase.
type pendingMove struct {
	servertest.PendingCopy
	sources []*cluster.Volume
}

func withTwoVolumes(t *testing.T) *pendingMove {
	t.Helper()
	h, _, other := servertest.WithTwoNodes(t, "web: ok\n")
	addVolume(h, "more")
	h.AwaitVolume("more", "is used", servertest.InUse)
	h.MustDeploy("blog", servertest.Procfile("web: linger gate\n"))
	return &pendingMove{servertest.PendingCopy{Host: h, Other: other, Result: make(chan error, 1)}, h.Server.Store.State().AttachedTo("blog", "web")}
}

func addVolume(h *servertest.Host, name cluster.VolumeName) {
	h.Propose(command.CreateVolume{By: control.Platform(), App: "blog", Name: name})
	h.Propose(command.AttachVolume{By: control.Platform(), App: "blog", Name: name, Process: "web", Path: "/" + string(name)})
}

func (p *pendingMove) write(text string) {
	for _, v := range p.sources {
		p.Host.Agent.Disk.Write(v.ID, text+" of "+string(v.Name))
	}
}

func (p *pendingMove) proceed() {
	p.Host.Agent.Disk.With(func() { p.Host.Agent.Disk.Slow = false })
	p.Host.Agent.OpenGate("gate")
}
