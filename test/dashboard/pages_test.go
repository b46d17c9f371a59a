package main

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paas/api/apitest"
	"paas/cluster"
)

func TestOneNodeHasNoZonesOrRouters(t *testing.T) {
	jargon := regexp.MustCompile(`(?i)>[^<>]*\b(zones?|routers?|leader)\b[^<>]*<`)
	send := senderTo(t, newFakeCluster(1, 1, 2))
	for _, at := range strings.Fields("/ /cluster /nodes/ams-1 /upgrade /apps/shop /apps/shop/domains /apps/shop/settings /apps/shop/requests /apps/shop/scale") {
		status, page := send("GET", at, "", nil)
		if page, _, _ = strings.Cut(page, "CLI equivalent"); status != 200 || jargon.MatchString(page) {
			t.Errorf("%s has status %d and contains %q", at, status, jargon.FindString(page))
		}
	}
}

func TestACancelledReleaseHasNotFailed(t *testing.T) {
	m := newFakeCluster(1, 2, 2)
	a := &m.Data.Apps[1]
	a.Info.Last.State, a.Deployments[0].State = cluster.DeploymentCancelled, cluster.DeploymentCancelled
	send := senderTo(t, m)
	for _, at := range []string{"/apps/checkout", "/apps/checkout/deploys", "/apps/checkout/releases"} {
		if _, page := send("GET", at, "", nil); !strings.Contains(page, ">cancelled<") || strings.Contains(page, " fail") || strings.Contains(page, ">failed") {
			t.Errorf("%s:\n%s", at, page)
		}
	}
}

func TestRedeployAfterARollbackOffersTheRunningCommit(t *testing.T) {
	m := newFakeCluster(1, 1, 1)
	send := senderTo(t, m)
	if _, page := send("GET", "/apps/shop/redeploy", "", nil); !strings.Contains(page, `value="newest" checked`) {
		t.Errorf("before the rollback:\n%s", page)
	}
	if err := m.Change("shop", func(a *apitest.App) error {
		a.Releases[0].RollbackOf, a.Releases[1].Commit = 1, "bad0bad0bad"
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if _, page := send("GET", "/apps/shop/redeploy", "", nil); !strings.Contains(page, `value="running" checked`) ||
		!strings.Contains(page, "Commit bad0bad (Add taxes, by Maria Silva) was rolled back") {
		t.Errorf("after the rollback:\n%s", page)
	}
}

func TestValuesAreNotRevealedWithoutTheFormKey(t *testing.T) {
	m := newFakeCluster(1, 1, 1)
	status, _ := senderTo(t, m)("POST", "/apps/shop/config/values", "", url.Values{"key": {"old"}})
	if status != 403 || slices.Contains(m.Calls(), "ConfigValues shop") {
		t.Errorf("status %d after %q", status, m.Calls())
	}
}

func TestRefusedVariablesReturnToTheirForm(t *testing.T) {
	m := newFakeCluster(1, 1, 1)
	m.configError = cluster.Conflict("busy", "a canary is running").WithFix("cancel it", "paas deployments cancel -a shop")
	send := senderTo(t, m)
	_, page := send("GET", "/apps/shop/config", "", nil)
	status, page := send("POST", "/apps/shop/config", "/apps/shop/config",
		url.Values{"key": {hidden.FindStringSubmatch(page)[2]}, "put.LOG_LEVEL": {"debug"}, "put.NEW": {"\nsecond line"}})
	for _, want := range []string{"A canary is running. Cancel it: open the Deployments page.", ">\ndebug<", `value="NEW"`, ">\n\nsecond line<"} {
		if status != 409 || !strings.Contains(page, want) {
			t.Errorf("status %d; want 409 and %q", status, want)
		}
	}
}

func TestABuildNodeShowsItsLabel(t *testing.T) {
	send := senderTo(t, newFakeCluster(3, 1, 2))
	for _, at := range []string{"/cluster", "/nodes/fra-1"} {
		if status, page := send("GET", at, "", nil); status != 200 || strings.Count(page, ">builds=on<") != 1 {
			t.Errorf("%s has status %d and contains:\n%s", at, status, page)
		}
	}
}

func TestARollbackOffersTheDataOfARestorePoint(t *testing.T) {
	m := newFakeCluster(1, 1, 1)
	a := &m.Data.Apps[0]
	a.Info.Links, a.Deployments[0].DataAt = nil, a.Deployments[0].CreatedAt
	if _, page := senderTo(t, m)("GET", "/apps/shop/releases/v1/back", "", nil); !strings.Contains(page, "Roll back with data…") {
		t.Error(page)
	}
}
