package api

import (
	"fmt"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
)

// The warnings of a plain rollback that do not apply to a DataRollback.
const (
	WarningMigrationsStay = "changes made by release commands, such as database migrations, are not undone"
	WarningDataStays      = "the data was rolled back since that release, and only a rollback with data brings it back; " +
		"this rollback runs its release command, which can repeat the migration that was undone"
)

// DataRollback asks for a rollback of an app together with its data. It is previewed, and then run as a task.
type DataRollback struct {
	To     cluster.ReleaseVersion `json:"to,omitempty" minimum:"0" doc:"By default, the release before the latest new code that has a restore point"`
	Before cluster.ReleaseVersion `json:"before,omitempty" minimum:"0" doc:"Use the data from before this release; by default, the next that could change it"`

	Databases []cluster.AppName `json:"databases,omitempty" maxItems:"20" doc:"Roll back exactly these linked databases"`
	Volumes   []string          `json:"volumes,omitempty" maxItems:"50" doc:"Roll back exactly these volumes, named as in the preview; unlisted data stays"`
	IfPlan    string            `json:"if_plan,omitempty" doc:"The ID of the preview's plan; a task requires it as the confirmation"`

	KeepConfig bool `json:"keep_config,omitempty" doc:"Keep the current environment variables"`
}

// DataPlan is the part of a preview that concerns the data of a DataRollback.
type DataPlan struct {
	ID        string                 `json:"id"`
	To        cluster.ReleaseVersion `json:"to"`
	Before    cluster.ReleaseVersion `json:"before"`
	Databases []DatabaseRollback     `json:"databases"`
	Volumes   []VolumeRollback       `json:"volumes,omitempty"`
	// Undo is the request that reverts the rollback.
	Undo DataRollback `json:"undo"`
}

// DatabaseRollback is what happens to one linked database.
type DatabaseRollback struct {
	Name   cluster.AppName `json:"name"`
	Stays  string          `json:"stays,omitempty" doc:"Why it is not rolled back; the other fields are then omitted"`
	Moment time.Time       `json:"moment,omitzero"`
	// Behind is the time since Moment. Its writes are only in the volume Kept afterwards.
	Behind time.Duration      `json:"behind_ns,omitempty"`
	Kept   cluster.VolumeName `json:"kept,omitempty"`
	Others []cluster.AppName  `json:"others,omitempty" doc:"The other apps that are linked to it"`
}

// VolumeRollback is what happens to one volume. Its other fields are as in DatabaseRollback.
type VolumeRollback struct {
	Name   string             `json:"name" doc:"NAME, or APP/NAME for a volume of another app"`
	Stays  string             `json:"stays,omitempty" doc:"Why it is not rolled back; the other fields are then omitted"`
	Moment time.Time          `json:"moment,omitzero"`
	Behind time.Duration      `json:"behind_ns,omitempty"`
	Kept   cluster.VolumeName `json:"kept,omitempty"`
	Others []cluster.AppName  `json:"others,omitempty" doc:"The other apps that mount it"`
}

// VolumeLabel returns the name of a volume of owner in a DataRollback of app.
func VolumeLabel(app, owner cluster.AppName, name cluster.VolumeName) string {
	if owner == app {
		return string(name)
	}
	return string(owner) + "/" + string(name)
}

// RecoveryCommand returns the command for an app with AppInfo.BrokenBy.
func RecoveryCommand(app cluster.AppName) string {
	return "paas rollback --with-data -a " + string(app)
}

// DataLine is a sentence of a DataPlan. Sign is "~" for a change, "!" for its cost, and "=" for no change.
type DataLine struct{ Sign, Text string }

// Lines describes p, which may be nil.
func (p *DataPlan) Lines() []DataLine { return p.LinesWith(format.Second) }

// LinesWith is Lines with another format of times.
func (p *DataPlan) LinesWith(moment func(time.Time) string) (lines []DataLine) {
	if p == nil {
		return nil
	}
	add := func(sign, text string, args ...any) {
		lines = append(lines, DataLine{sign, fmt.Sprintf(text, args...)})
	}
	// shared is the format of the line for another app that uses the data.
	describe := func(kind, shared string, v VolumeRollback) {
		if v.Stays != "" {
			add("=", "%s stays, because %s", kind+v.Name, v.Stays)
			return
		}
		add("~", "%s returns to %s, before %s", kind+v.Name, moment(v.Moment), p.Before)
		add("!", "the writes of the last %s stay behind in volume %s", roundedUp(v.Behind), v.Kept)
		for _, other := range v.Others {
			add("!", shared, other, v.Name)
		}
	}
	for _, db := range p.Databases {
		describe("", "%s is linked to %s too: it keeps its code, and reconnects to that data",
			VolumeRollback{string(db.Name), db.Stays, db.Moment, db.Behind, db.Kept, db.Others})
	}
	for _, v := range p.Volumes {
		v.Moment = BackupSecond(v.Moment)
		describe("volume ", "%s mounts %s: it keeps its code, and restarts with that data", v)
	}
	return lines
}

// roundedUp never understates a period.
func roundedUp(d time.Duration) string {
	minutes := max(1, int((d+time.Minute-1)/time.Minute))
	switch hours := (minutes + 59) / 60; {
	case hours <= 2:
		return format.Count(minutes, "minute")
	case hours <= 48:
		return format.Count(hours, "hour")
	default:
		return format.Count((hours+23)/24, "day")
	}
}

// Command returns the command line for r, whose To must be set.
func (r DataRollback) Command(app cluster.AppName) string {
	words := []string{"paas rollback", r.To.String(), "--with-data"}
	if r.Before > r.To+1 {
		words = append(words, "--before", r.Before.String())
	}
	if r.KeepConfig {
		words = append(words, "--keep-config")
	}
	for _, db := range r.Databases {
		words = append(words, "--database", string(db))
	}
	for _, v := range r.Volumes {
		words = append(words, "--volume", v)
	}
	return strings.Join(append(words, "-a", string(app)), " ")
}
