package command

import (
	"testing"

	"paas/cluster"
)

func withOffers(t *testing.T) *replica {
	r, _ := withUsedVolume(t)
	r.must(SetOffers{By: by(7), Node: nodeA, Offers: []string{"/mnt/big", "/mnt/nas"}},
		SetOffers{By: by(7), Node: nodeB, Offers: []string{"/mnt/nas"}},
		CreateVolume{By: by(7), App: "blog", Name: "photos", Location: cluster.VolumeLocation{Directory: "/mnt/big/photos"}},
		CreateVolume{By: by(7), App: "blog", Name: "big", Location: cluster.VolumeLocation{Disk: "/mnt/big"}})
	return r
}

func TestALocationIsOfferedAndExposesNoOtherVolume(t *testing.T) {
	r := withOffers(t)
	r.must(CreateApp{By: by(8), Name: "other"})
	for at, kind := range map[cluster.VolumeLocation]cluster.Kind{
		{Disk: "/mnt/big/photos"}: cluster.KindConflict, {Disk: "/mnt/nas"}: cluster.KindConflict,
		{Directory: "/mnt/bigger"}: cluster.KindConflict, {Directory: "/mnt/big"}: cluster.KindConflict,
		{Directory: "/mnt/big/Photos/2026"}: cluster.KindConflict, {Directory: "/mnt/big/../x"}: cluster.KindInvalid,
		{Directory: "/mnt/big/paas-volumes"}: cluster.KindInvalid, {Directory: "/var/run/docker.sock"}: cluster.KindInvalid,
		{Disk: "/mnt/big", Directory: "/mnt/big/a"}: cluster.KindInvalid,
	} {
		c := CreateVolume{By: by(9), App: "other", Name: "data", Location: at}
		r.refuse(c, kind, "volume_location")
		if levelNeeded(c) != cluster.LevelOffers {
			t.Errorf("%+v needs level %d", at, levelNeeded(c))
		}
	}
	r.must(CreateVolume{By: by(9), App: "blog", Name: "year", Location: cluster.VolumeLocation{Directory: "/mnt/big/photos/2026"}})
}

func TestACopyKeepsTheDiskButNeverTheDirectory(t *testing.T) {
	for _, c := range []struct {
		from        cluster.VolumeName
		node        cluster.NodeID
		asked, want string
	}{
		{"big", nodeA, "", "/mnt/big"}, {"big", nodeB, "", ""}, {"big", nodeA, cluster.DefaultDisk, ""},
		{"data", nodeB, "/mnt/nas", "/mnt/nas"}, {"photos", nodeA, "", ""},
	} {
		r := withOffers(t)
		r.must(BeginCopy{By: by(8), App: "blog", Name: "copy", Node: c.node, Disk: c.asked,
			Copy: cluster.VolumeCopy{ID: "c", Kind: cluster.CopyClone, From: c.from}})
		if got := r.volume("copy").Location; got != (cluster.VolumeLocation{Disk: c.want}) {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestAnExistingDirectoryIsNotReplaced(t *testing.T) {
	r := withOffers(t)
	for _, c := range []cluster.VolumeCopy{
		{ID: "c", Kind: cluster.CopyRestore, From: "photos", InPlaceOf: r.volume("photos").ID},
		{ID: "c", Kind: cluster.CopyMove, From: "photos", Volumes: []cluster.VolumeName{"photos"}},
	} {
		r.refuse(BeginCopy{By: by(8), App: "blog", Name: "old", Node: nodeB, Copy: c}, cluster.KindConflict, "volume_location")
	}
}

func TestReviewAppsAndRehearsalsGetNoExistingDirectory(t *testing.T) {
	for _, child := range []cluster.Child{{Parent: "shop", Review: "1"}, {Parent: "shop", Rehearsal: &cluster.RehearsalRun{}}} {
		r := withOffers(t)
		r.must(CreateApp{By: by(8), Name: "shop"})
		d, app := r.state.Draft(r.state.Index()), *r.state.LookupApp("blog")
		app.Child = &child
		d.PutApp(app)
		r.state = d.State()
		r.refuse(CreateVolume{By: by(9), App: "blog", Name: "music", Location: cluster.VolumeLocation{Directory: "/mnt/big/music"}},
			cluster.KindConflict, "volume_location")
		r.refuse(AttachVolume{By: by(9), App: "blog", Name: "photos", Process: "web", Path: "/photos"}, cluster.KindConflict, "volume_location")
	}
}
