package auth

import (
	"crypto/ed25519"
	"crypto/rsa"
	"math/big"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func authorizedKey(t testing.TB, key any) string {
	t.Helper()
	public, err := ssh.NewPublicKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(public)))
}

func testKey(t testing.TB) string {
	return authorizedKey(t, make(ed25519.PublicKey, ed25519.PublicKeySize))
}

func TestParseSSHKey(t *testing.T) {
	rsaKey := func(bits uint) string {
		n := new(big.Int).Lsh(big.NewInt(1), bits-1)
		return authorizedKey(t, &rsa.PublicKey{N: n.SetBit(n, 0, 1), E: 65537})
	}
	for text, want := range map[string]string{
		testKey(t) + " maria@laptop\r\n":    "",
		rsaKey(2048):                        "",
		rsaKey(1024):                        "at least 2048 bits",
		`command="id" ` + testKey(t):        "options",
		testKey(t) + "\n" + rsaKey(2048):    "one line",
		"-----BEGIN OPENSSH PRIVATE KEY---": "private key",
		"ssh-ed25519 AAAA":                  "not a public key",
		"":                                  "not a public key",
	} {
		_, _, err := parseSSHKey(text)
		wantText(t, text, err, want)
	}
}

func FuzzParseSSHKey(f *testing.F) {
	f.Add(testKey(f) + " comment")
	f.Fuzz(func(t *testing.T, text string) {
		key, _, err := parseSSHKey(text)
		if err != nil {
			return
		}
		if again, comment, err := parseSSHKey(key.PublicKey); err != nil || *again != *key || comment != "" {
			t.Errorf("%+v parses as %+v, %q, %v", key, again, comment, err)
		}
	})
}

func TestKeyFollowsItsUsersRolesAndOpensOnlyGit(t *testing.T) {
	f := newFixture(t)
	maria := f.user("maria", cluster.Rights{Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleOwner}})
	_, err := f.AddSSHKey(maria, api.AddSSHKey{PublicKey: testKey(t), Apps: []cluster.AppName{"shop"}})
	controltest.WantError(t, err, cluster.KindForbidden, "scope")
	key, err := f.AddSSHKey(maria, api.AddSSHKey{PublicKey: testKey(t) + " maria@laptop"})
	if err != nil || key.Name != "maria@laptop" {
		t.Fatalf("got %+v, %v", key, err)
	}
	_, err = f.AddSSHKey(f.owner, api.AddSSHKey{PublicKey: testKey(t)})
	controltest.WantError(t, err, cluster.KindConflict, "ssh_key_exists")

	ticket, err := f.GitTicket(key.ID, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	controltest.Propose(t, f.p, command.UpdateUser{By: control.Platform(), Name: "maria",
		Apps: map[cluster.AppName]cluster.Role{"shop": cluster.RoleViewer}})
	actor := rest.ActorFrom(f.as(ticket.Reveal()))
	if got := actor.EffectiveRights().String(); got != "developer in blog; viewer in shop" || actor.Name != "maria" {
		t.Errorf("%s has the rights %s", actor.Name, got)
	}
	for path, want := range map[string]string{"/git/{app}.git/git-receive-pack": "", "/v1/apps/{app}/exec": "only to git"} {
		wantText(t, path, (&rest.Route{Path: path, Role: cluster.RoleDeveloper, App: true}).Allow(actor, "blog"), want)
	}

	expired, _ := f.GitTicket(key.ID, -time.Second)
	noKey, _ := f.GitTicket(rest.ActorFrom(f.owner).Token, time.Hour)
	for _, bad := range []cluster.Redacted{expired, noKey, gitTicketPrefix} {
		_, err := f.Authenticate(t.Context(), bad.Reveal())
		controltest.WantError(t, err, cluster.KindUnauthenticated, "token")
	}
	controltest.Propose(t, f.p, command.RemoveUser{By: control.Platform(), Name: "maria"})
	_, err = f.Authenticate(t.Context(), ticket.Reveal())
	controltest.WantError(t, err, cluster.KindUnauthenticated, "token")
}
