package integration

import (
	"testing"

	"paas/server/servertest"
)

// The stub agent has no version in its Hello, like one whose engine is slow.
func TestANodeKeepsItsLastReportedDockerVersion(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		version := func() string {
			n, err := h.Server.Store.State().Node(h.Server.Self)
			h.Must(err)
			return n.DockerVersion
		}
		for _, reported := range []string{"28.5.1", "29.1.0"} {
			h.Must(h.Session().ReportDockerVersion(reported))
			h.Await("the node has version "+reported, func() bool { return version() == reported })
		}
		h.Restart()
		h.Session()
		if got := version(); got != "29.1.0" {
			t.Errorf("in a new session, the version is %q", got)
		}
	})
}
