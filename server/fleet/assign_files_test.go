package fleet

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control/controltest"
)

func TestFilesAreSentOncePerRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plane := controltest.New(t)
		content := strings.Repeat("\xffsecret", 10_000)
		sealed, err := plane.Seal("blog", map[string]cluster.Redacted{"/etc/a": cluster.Redacted(content)})
		if err != nil {
			t.Fatal(err)
		}
		d := (&cluster.State{}).Draft(1)
		d.PutApp(cluster.App{Name: "blog"})
		d.PutRelease(cluster.Release{App: "blog", Version: 1, Files: []cluster.ReleaseFile{{Path: "/etc/a", Content: sealed["/etc/a"]}}})
		d.PutRelease(cluster.Release{App: "blog", Version: 2})
		for i := range 10 {
			d.PutAllocation(cluster.Allocation{ID: cluster.AllocationID(fmt.Sprint("a-", i+1)), App: "blog", Type: "web",
				Release: cluster.ReleaseVersion(1 + i%2), Node: "n1"})
		}
		desired, _, err := NewAssigner(plane).DesiredFor(d.State(), "n1")
		if err != nil {
			t.Fatal(err)
		}
		var received mesh.AssignmentSet
		wire, err := mesh.Marshal(desired.Assignments)
		if err != nil || len(wire) > 2*len(content) || mesh.Unmarshal(wire, &received) != nil || len(received.Assignments) != 10 {
			t.Fatalf("%d bytes, %v", len(wire), err)
		}
		for _, a := range received.WithFiles().Assignments {
			if has := len(a.Files) == 1 && bytes.Equal(a.Files[0].Content, []byte(content)); has != (a.Release == 1) {
				t.Errorf("%s of %s has %d files", a.ID, a.Release, len(a.Files))
			}
			if strings.Contains(fmt.Sprint(a), "115 101 99") {
				t.Error("the content is printed")
			}
		}
	})
}
