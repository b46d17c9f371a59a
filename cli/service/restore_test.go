package service

import (
	"context"
	"errors"
	"testing"
	"time"

	"paas/identity"
)

func TestRestoreSurvivesAFailedStartAndKeepsNoSecret(t *testing.T) {
	m, restores := newMachine(t), 0
	r := Request{Restore: &Restore{URL: "https://s3.example.test/b", Secret: "hush", Passphrase: "hush"}}
	m.Restore = func(context.Context, string, *Restore) error { return errors.New("wrong passphrase") }
	m.refuses(r, "wrong passphrase")

	m.Restore = func(_ context.Context, dir string, from *Restore) error {
		restores++
		ca, err := identity.NewAuthority("test", time.Now())
		m.must(err)
		node, err := ca.NewNode("0123456789abcdef", identity.RoleServer, nil, time.Now())
		m.must(err)
		m.put(DataDir+"/"+RestoredFile, from.URL)
		return node.Save(dir + "/node")
	}
	m.fails = "systemctl restart"
	if _, err := m.Install(t.Context(), &r); err == nil {
		t.Fatal("the start did not fail")
	}
	m.fails = ""
	m.install(r)
	if got := m.get(SettingsPath); restores != 1 || !m.active || got != "PAAS_FLAGS=--advertise=203.0.113.10\n" {
		t.Errorf("%d restores, active %v, settings %q", restores, m.active, got)
	}
	if steps := m.install(r); len(steps) > 0 {
		t.Errorf("a repetition does %q", steps)
	}
	m.refuses(Request{Restore: &Restore{URL: "https://s3.example.test/other"}}, "empty data directory")
}
