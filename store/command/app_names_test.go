package command

import (
	"testing"

	"paas/cluster"
)

func TestFormerlyReservedNamesAreFreeOnceAllServersAgree(t *testing.T) {
	r := newReplica(t)
	first := bootstrapCommand()
	first.Settings.FeatureLevel = cluster.LevelAllAppNames - 1
	r.must(first, CreateApp{By: by(1), Name: "shop"})
	create, rename := CreateApp{By: by(2), Name: "api"}, RenameApp{By: by(2), Name: "shop", To: "www"}
	r.refuse(create, cluster.KindInvalid, "app_name")
	r.refuse(rename, cluster.KindInvalid, "app_name")
	r.refuse(AddDomain{By: by(2), App: "shop", Host: r.state.Settings().Host("www")}, cluster.KindConflict, "domain_taken")
	r.must(RaiseFeatureLevel{By: by(2), Level: cluster.LevelAllAppNames}, create, rename)
}
