package ui

import (
	"strings"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestADatabaseThatRefusesWritesSaysWhy(t *testing.T) {
	got := judge(&api.AppInfo{App: cluster.App{Current: 1}, Wanted: 1, WriteError: "its disk is full"}, traffic{})
	if got.Condition != broken || got.Note != "writes fail" || !strings.Contains(got.Sentence, "disk is full") {
		t.Errorf("the verdict is %+v", got)
	}
}
