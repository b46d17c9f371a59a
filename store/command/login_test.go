package command

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

// codes returns a second factor whose last code was used in the given period.
func codes(step int64, recovery ...string) *cluster.Codes {
	c := &cluster.Codes{Secret: cluster.Secret{Key: "k", Box: []byte("sealed")}, Since: by(1).At, Step: step}
	for _, hash := range recovery {
		c.Recovery = append(c.Recovery, []byte(hash))
	}
	return c
}

func logIn(n int, id cluster.TokenID, p cluster.Proof) LogIn {
	t := of("ann", id)
	t.Session = true
	return LogIn{By: by(n), Token: t, Proof: p}
}

func TestSecondFactor(t *testing.T) {
	r := withApp(t)
	r.must(with("ann", cluster.RoleOwner))
	turnOn := SetCodes{By: by(2), Name: "ann", Codes: codes(7, "one", "two")}
	r.refuse(turnOn, cluster.KindConflict, "no_password")
	r.refuse(logIn(2, "000000000001", cluster.Proof{Step: 8}), cluster.KindConflict, "no_second_factor")
	r.same(SetCodes{By: by(2), Name: "ann"})
	r.must(SetPassword{By: by(2), Name: "ann", Hash: "hash"}, turnOn)

	r.refuse(logIn(3, "000000000001", cluster.Proof{Step: 7}), cluster.KindConflict, "code_used")
	r.refuse(logIn(3, "000000000001", cluster.Proof{}), cluster.KindConflict, "code_used")
	r.must(logIn(3, "000000000001", cluster.Proof{Step: 8}))
	r.refuse(logIn(3, "000000000002", cluster.Proof{Step: 8}), cluster.KindConflict, "code_used")
	r.must(logIn(3, "000000000002", cluster.Proof{Recovery: []byte("two")}))
	if e := r.lastEvent(); e.Action != "user.login" || !strings.Contains(e.Text, "with a password and a recovery code") ||
		strings.Contains(e.Text, "two") {
		t.Errorf("event is %+v", e)
	}
	r.refuse(logIn(3, "000000000003", cluster.Proof{Recovery: []byte("two")}), cluster.KindConflict, "code_used")

	r.refuse(SetCodes{By: by(4), Name: "ann"}, cluster.KindConflict, "code_used")
	r.must(SetCodes{By: by(4), Name: "ann", Proof: cluster.Proof{Recovery: []byte("one")}})
	if u, err := r.state.User("ann"); err != nil || u.Codes != nil {
		t.Errorf("ann is %+v %v", u, err)
	}
}

func passkey(name string) cluster.Passkey {
	return cluster.Passkey{ID: []byte(name), Name: name, CreatedAt: by(1).At, Host: "paas.example.com",
		PublicKey: []byte("key"), Synced: true}
}

func TestPasskeys(t *testing.T) {
	r := withApp(t)
	r.must(with("ann", cluster.RoleOwner), with("maria", cluster.RoleViewer))
	add := func(name cluster.UserName, key string) AddPasskey {
		return AddPasskey{By: by(2), Name: name, Passkey: passkey(key)}
	}
	r.must(add("ann", "laptop"), add("ann", "phone"))
	r.refuse(add("maria", "phone"), cluster.KindConflict, "passkey")
	r.refuse(add("ann", "a\nb"), cluster.KindInvalid, "passkey_name")
	asked := func(key string, n int) cluster.Proof {
		return cluster.Proof{Passkey: []byte(key), AskedAt: by(n).At}
	}
	r.must(logIn(10, "000000000001", asked("phone", 9)))
	if e := r.lastEvent(); !strings.Contains(e.Text, "ann signed in with a passkey") {
		t.Errorf("event is %+v", e)
	}
	r.refuse(logIn(11, "000000000002", asked("phone", 9)), cluster.KindConflict, "passkey_used")
	r.refuse(logIn(11, "000000000002", asked("phone", 8)), cluster.KindConflict, "passkey_used")
	r.must(logIn(11, "000000000002", asked("laptop", 9)), RemovePasskey{By: by(12), Name: "ann", ID: []byte("phone")})
	r.refuse(logIn(13, "000000000003", asked("phone", 12)), cluster.KindConflict, "passkey_used")
	r.refuse(RemovePasskey{By: by(12), Name: "ann", ID: []byte("phone")}, cluster.KindNotFound, "passkey")
	for i := range cluster.MaxPasskeys - 1 {
		r.must(add("ann", strings.Repeat("x", i+1)))
	}
	r.refuse(add("ann", "one too many"), cluster.KindConflict, "passkey")
}

func TestResetLogin(t *testing.T) {
	r := withApp(t)
	r.must(with("ann", cluster.RoleOwner), SetPassword{By: by(2), Name: "ann", Hash: "hash"},
		SetCodes{By: by(2), Name: "ann", Codes: codes(1)},
		logIn(3, "000000000001", cluster.Proof{Step: 2}), logIn(3, "000000000002",
			cluster.Proof{Step: 3}), CreateToken{By: by(3), Token: of("ann", "000000000003")},
		ResetLogin{By: by(4), Name: "ann", Keep: "000000000002"})
	left := slices.Collect(r.state.Tokens())
	if u, err := r.state.User("ann"); err != nil || u.Password != "" || u.Codes != nil || len(left) != 2 || left[0].ID != "000000000002" {
		t.Errorf("ann is %+v %v, with %d tokens", u, err, len(left))
	}
	r.refuse(ResetLogin{By: by(4), Name: "sam"}, cluster.KindNotFound, "user")
}

// drawFactor draws a command about a user's login factors.
func (g *commands) drawFactor(name cluster.UserName) Command {
	p := cluster.Proof{Step: rapid.Int64Range(0, 9).Draw(g.t, "step")}
	if rapid.Bool().Draw(g.t, "recovery") {
		p = cluster.Proof{Recovery: []byte("one")}
	}
	switch rapid.IntRange(0, 5).Draw(g.t, "factor command") {
	case 0:
		return SetCodes{By: g.by(), Name: name, Proof: p, Codes: codes(p.Step, "one", "two")}
	case 1:
		return SetCodes{By: g.by(), Name: name, Proof: p}
	case 2:
		return ResetLogin{By: g.by(), Name: name, Keep: "000000000001"}
	case 3:
		return AddPasskey{By: g.by(), Name: name, Passkey: passkey("phone")}
	case 4:
		return RemovePasskey{By: g.by(), Name: name, ID: []byte("phone")}
	}
	if rapid.Bool().Draw(g.t, "passkey") {
		p = cluster.Proof{Passkey: []byte("phone"), AskedAt: by(g.now).At}
	}
	t := of(name, pick[cluster.TokenID](g.t, "token", "000000000001", "000000000002", "000000000003"))
	t.Session = true
	return LogIn{By: g.by(), Token: t, Proof: p}
}
