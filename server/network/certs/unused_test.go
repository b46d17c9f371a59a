package certs

import (
	"slices"
	"testing"
	"time"

	"paas/cluster"
	"paas/server/control/controltest"
)

// A certificate and its related files are deleted a day after the last app stops using it.
func TestUnusedCertificatesAreDeleted(t *testing.T) {
	t.Parallel()
	p := controltest.New(t)
	controltest.CreateApp(t, p, "shop")
	d := p.Store.State().Draft(1 << 20)
	for _, host := range []cluster.Hostname{"shop.example.com", "brief.example.com"} {
		d.PutDomain(cluster.Domain{Host: host, App: "shop"})
	}
	for _, key := range []string{"certificates/ca/shop.example.com/shop.example.com.crt",
		"certificates/ca/gone.example.com/gone.example.com.crt", "certificates/ca/gone.example.com/gone.example.com.key",
		"certificates/ca/brief.example.com/brief.example.com.crt", "orders/ca/hosts/gone.example.com",
		"orders/ca/domains/example.com", "acme/ca/users/ops@example.com/ops.key"} {
		d.PutFile(cluster.File{Key: key})
	}
	with := d.State()
	d = with.Draft(1<<20 + 1)
	d.RemoveDomain("brief.example.com")
	without := d.State()
	u, now := newSweeper(p), time.Now()
	gone := []string{"certificates/ca/gone.example.com", "orders/ca/hosts/gone.example.com"}
	for _, look := range []struct {
		after time.Duration
		st    *cluster.State
		want  []string
	}{{0, without, nil}, {23 * time.Hour, with, nil}, {24 * time.Hour, without, gone}, {47 * time.Hour, without,
		gone}, {48 * time.Hour, without, append([]string{"certificates/ca/brief.example.com"}, gone...)}} {
		if got := u.find(look.st, now.Add(look.after)); !slices.Equal(got, look.want) {
			t.Errorf("after %v: %q, want %q", look.after, got, look.want)
		}
	}
}
