package command

import (
	"testing"

	"paas/cluster"
)

func TestAnUpgradeRevokesTheCredentialsOfRemovedUsers(t *testing.T) {
	r, hash := newReplica(t), make([]byte, 32)
	bootstrap := bootstrapCommand()
	bootstrap.Settings.FeatureLevel = cluster.LevelOrigins - 1
	r.must(bootstrap, CreateUser{By: by(1), User: cluster.User{Name: "boss", Rights: cluster.Rights{Role: cluster.RoleOwner}}},
		CreateToken{By: by(1), Token: cluster.Token{ID: "0000000000b1", Hash: hash, Name: "robot", Scope: cluster.ScopeAdmin}})
	joins := map[cluster.TokenID]string{"0000000000a1": "removed", "0000000000a2": "boss", "0000000000a3": "robot"}
	for id, creator := range joins {
		r.must(CreateJoin{By: By{Actor: creator, At: by(2).At}, Join: cluster.Join{ID: id, Hash: hash, CreatedBy: creator, ExpiresAt: by(99).At}})
	}
	r.must(RaiseFeatureLevel{By: by(3), Level: cluster.LevelOrigins})
	for id, creator := range joins {
		if _, err := r.state.Join(id); (err != nil) != (creator == "removed") {
			t.Errorf("the join token of %s: got %v", creator, err)
		}
	}
}

func TestCredentialsEndWithTheRoleOfTheirCreator(t *testing.T) {
	const invitation, agent, server = "0000000000a1", "0000000000a2", "0000000000a3"
	setRole := func(role cluster.Role) Command { return UpdateUser{By: by(5), Name: "ann", Role: &role} }
	for name, c := range map[string]struct {
		changes []Command
		want    [3]bool
	}{
		"unchanged":      {nil, [3]bool{true, true, true}},
		"operator":       {[]Command{setRole(cluster.RoleOperator)}, [3]bool{false, true, false}},
		"an owner again": {[]Command{setRole(cluster.RoleDeveloper), setRole(cluster.RoleOwner)}, [3]bool{}},
		"removed":        {[]Command{RemoveUser{By: by(5), Name: "ann"}}, [3]bool{}},
	} {
		for _, levels := range [][2]int{{6, 6}, {5, 6}, {5, 5}} { // at the creation, and at the change
			r, issuer, hash := newReplica(t), cluster.Issuer{User: "ann"}, make([]byte, 32)
			bootstrap := bootstrapCommand()
			bootstrap.Settings.FeatureLevel = levels[0]
			r.must(bootstrap)
			for _, create := range []Command{
				CreateUser{By: by(1), User: cluster.User{Name: "ann", Rights: cluster.Rights{Role: cluster.RoleOwner}}},
				CreateUser{By: by(1), User: cluster.User{Name: "boss", Rights: cluster.Rights{Role: cluster.RoleOwner}}},
				CreateToken{By: by(2), Token: cluster.Token{ID: invitation, Hash: hash, Name: "invitation", Scope: cluster.ScopeAdmin,
					User: "boss", Once: true, Invited: true, Issuer: issuer}},
				CreateJoin{By: by(2), Join: cluster.Join{ID: agent, Hash: hash, ExpiresAt: by(99).At, Issuer: issuer}},
				CreateJoin{By: by(2), Join: cluster.Join{ID: server, Hash: hash, ExpiresAt: by(99).At, Issuer: issuer, Server: true}},
			} {
				r.must(Downgrade(r.state, create))
			}
			r.must(RaiseFeatureLevel{By: by(3), Level: levels[1]})
			r.must(c.changes...)
			want := c.want
			if levels[1] < cluster.LevelOrigins { // a released log replays as it was written
				want = [3]bool{true, true, true}
			}
			found := func(_ any, err error) bool { return err == nil }
			if got := [3]bool{found(r.state.Token(invitation)), found(r.state.Join(agent)), found(r.state.Join(server))}; got != want {
				t.Errorf("%s at levels %v: got %v, want %v", name, levels, got, want)
			}
		}
	}
}
