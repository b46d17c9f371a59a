package command

import (
	_ "embed"
	"fmt"
	"strings"
	"testing"
)

// These list the stored structs of commit fe16b46, as storedFields returned them there, and the numbers of its
// commands. They never change.
var (
	//go:embed testdata/format2.fields
	format2Fields string
	//go:embed testdata/format2.commands
	format2Commands string
)

// addedSinceFormat2 is addedFields for the structs of format 2. A field that addedFields explains with level 4, or as
// never stored, needs no entry here.
var addedSinceFormat2 = map[string]string{
	"cluster.AlertTarget.deploys":          "CheckLevel refuses a SetAlertTarget with it below level 4",
	"cluster.AlertTarget.deploys_notified": "only a target with deploys has it",
	"command.NoteAlertsTold.Deploys":       "CheckLevel refuses it below level 4",
	"cluster.TrafficRules.cached":          "package server sets it from level 4 on",
	"cluster.Archive.inherited":            "only a restore sets it, which leaves this server as the only one",
	"cluster.BackupSettings.restored_at":   "only a restore sets it, which leaves this server as the only one",
	"cluster.Provider.github":              "CheckLevel refuses a SetProvider with it below level 4",
	"cluster.Provider.scopes":              "CheckLevel refuses a SetProvider with them below level 4",
	"cluster.Pair.failover":                "only a MovePair with one fills it",
	"cluster.Pair.fence":                   "only SetLease fills it, which has level 4",
	"cluster.Pair.lease":                   "only SetLease fills it, which has level 4",
	"cluster.Pair.paused":                  "only PauseFailover sets it, which has level 4",
	"cluster.Pair.forced":                  "MovePair sets it from level 4 on",
	"cluster.Pair.seeded":                  "MovePair and SetStandby set it from level 4 on",
	"cluster.Service.extensions":           "CheckLevel refuses a service with one below level 4, and AddExtensions has level 4",
	"command.CreateService.Parent":         "CheckLevel refuses one below level 4",
	"cluster.Link.databases":               "only a LinkApp with databases fills it",
	"command.LinkApp.Databases":            "CheckLevel refuses one below level 4",
	"command.MovePair.After":               "CheckLevel refuses one below level 4",
	"command.MovePair.Failover":            "CheckLevel refuses one below level 4",
}

func TestFormat2CommandsKeepTheirNumbers(t *testing.T) {
	i := typeUnknown
	for line := range releasedLines(format2Commands) {
		i++
		if fmt.Sprintf("%d %T\n", i, newCommand(i)) != line {
			t.Errorf("command %d is %T, was: %s", i, newCommand(i), line)
		}
	}
}

// fieldKinds reads the fields of one struct as storedFields lists them, and reports which are omitted while zero.
func fieldKinds(list string) (kinds map[string]string, optional map[string]bool) {
	kinds, optional = map[string]string{}, map[string]bool{}
	for field := range strings.SplitSeq(list, ", ") {
		key, kind, _ := strings.Cut(field, " ")
		key, omitted := strings.CutSuffix(key, "?")
		kinds[key], optional[key] = kind, omitted
	}
	return kinds, optional
}

// TestReleasedFieldsOfFormat2AreRead is TestReleasedFieldsAreRead for servers at feature level 3.
func TestReleasedFieldsOfFormat2AreRead(t *testing.T) {
	stored := storedFields()
	for line := range releasedLines(format2Fields) {
		name, list, _ := strings.Cut(strings.TrimSpace(line), ": ")
		old, _ := fieldKinds(list)
		now, optional := fieldKinds(stored[name])
		for key, kind := range old {
			if now[key] != kind {
				t.Errorf("%s.%s is %q, was %q: stored data cannot be read", name, key, now[key], kind)
			}
		}
		for key := range now {
			field := name + "." + key
			switch {
			case old[key] != "", key == "":
			case !optional[key]:
				t.Errorf("%s is new and always encoded: add omitempty or omitzero, or older servers stop", field)
			case reasonSinceFormat3(field) != "":
			case addedSinceFormat2[field] == "" && (addedFields[field] == "" || strings.Contains(addedFields[field], "level 3")):
				t.Errorf("%s is new: say in addedSinceFormat5 why older servers never meet it", field)
			}
		}
	}
}
