package router

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"

	"paas/cluster"
	"paas/router/cache"
	"paas/router/statedir"
	"paas/test/released"
)

// TestReleasedRouterFilesOpen reads the router's files as each release wrote them.
func TestReleasedRouterFilesOpen(t *testing.T) { released.Each(t, checkReleasedRouterFilesOpen) }

func checkReleasedRouterFilesOpen(t *testing.T, format int, dir string) {
	d := statedir.New(filepath.Join(dir, "data", "agent", "router"))
	data, err := d.Read(tableFile)
	if err != nil {
		t.Fatal(err)
	}
	table, err := decodeTable(data)
	if err != nil {
		t.Fatal(err)
	}
	hosts := map[string]int{}
	for _, r := range table.Routes {
		hosts[string(r.Host)] = len(r.Upstreams)
	}
	if hosts["blog.apps.example.test"] != 2 || hosts["www.example.test"] != 2 {
		t.Errorf("replicas by host: %v", hosts)
	}
	certificates, err := d.List("certificates/certificates")
	if err != nil || len(certificates) == 0 {
		t.Errorf("certificates: %v, %v", certificates, err)
	}
	i := slices.IndexFunc(table.Routes, func(r cluster.Route) bool { return r.Host == "shop.example.test" })
	if format > 1 && (i < 0 || table.Routes[i].PasswordHash == "" || table.Routes[i].Certificate == "" ||
		!table.Routes[i].Traffic.Uncached) {
		t.Errorf("the rules of shop are not in %+v", table.Routes)
	}
}

// TestReleasedCacheIsDropped starts the cache on files of a version that also stored responses to logged-in users.
func TestReleasedCacheIsDropped(t *testing.T) {
	dir := filepath.Join(released.Unpack(t, 2), "data", "agent", "router", cacheDir)
	if stored, _ := filepath.Glob(filepath.Join(dir, "site.*", "*")); len(stored) == 0 {
		t.Fatal("the data has no cached response")
	}
	disk := cache.NewDisk(dir, 1<<20, 1<<20, slog.New(slog.DiscardHandler))
	cache.NewStore(1<<20, disk).Retain(func(cache.Scope) bool { return true })
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	err := disk.Run(ctx, func(apps []cluster.AppName) {
		stop()
		if len(apps) > 0 {
			t.Errorf("it serves responses of %v", apps)
		}
	})
	if err != nil {
		t.Error(err)
	}
}
