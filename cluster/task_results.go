package cluster

import "slices"

// StepResults is what the current step of a task has committed, in all of its attempts. The store writes it in the same
// commit as each change.
type StepResults struct {
	// Changed is set if the step has changed the state, and Actions has each kind of change once, as in Event.Action.
	Changed bool     `json:"changed,omitempty"`
	Actions []string `json:"actions,omitempty"`
	// Apps lists the apps and databases that the step has created.
	Apps        []AppID        `json:"apps,omitempty"`
	Builds      []BuildID      `json:"builds,omitempty"`
	Deployments []DeploymentID `json:"deployments,omitempty"`
	Copies      []CopyResult   `json:"copies,omitempty"`
	// Volumes lists the volumes that the step has created.
	Volumes []VolumeID `json:"volumes,omitempty"`
	// Runs lists the runs of jobs, such as a migration service.
	Runs []AllocationID `json:"runs,omitempty"`
	// Checkpoint is a note of the step for its later attempts. It has no secrets.
	Checkpoint []byte `json:"checkpoint,omitempty"`
}

// CopyResult is the progress of a VolumeCopy, which itself leaves no record.
type CopyResult struct {
	ID CopyID `json:"id"`
	// App and Volume are the target, as it was named at the start.
	App    AppID      `json:"app"`
	Volume VolumeName `json:"volume"`
	// Failure is "" if the copy has succeeded, or has not ended.
	Ended   bool   `json:"ended,omitempty"`
	Failure string `json:"failure,omitempty"`
}

// Did reports whether the step has made a kind of change.
func (r StepResults) Did(action string) bool { return slices.Contains(r.Actions, action) }

// ResultsOf returns the results of the current step of a task in progress.
func (s *State) ResultsOf(t *Task) StepResults {
	if t.Details == nil {
		return s.resultsFromEvents(t)
	}
	return t.Details.Results
}

// With returns r with the changes of one more command. It does not modify r.
func (r StepResults) With(d Diff) StepResults {
	r.Changed = true
	for e := range d.New.EventsSince(d.Old.Index()) {
		r.Actions = appendNew(r.Actions, e.Action)
	}
	for old, app := range d.Apps() {
		if old == nil {
			r.Apps = appendNew(r.Apps, app.Identity())
		}
	}
	for old, b := range d.Builds() {
		if old == nil {
			r.Builds = appendNew(r.Builds, b.ID)
		}
	}
	for old, x := range d.Deployments() {
		if old == nil {
			r.Deployments = appendNew(r.Deployments, x.ID)
		}
	}
	for old, a := range d.Allocations() {
		if old == nil && a.IsJobRun() {
			r.Runs = appendNew(r.Runs, a.ID)
		}
	}
	for old, v := range d.Volumes() {
		if old == nil {
			r.Volumes = appendNew(r.Volumes, v.ID)
		}
		if v != nil && v.Copy != nil && v.Copy.Part == 0 && d.Old.CopyTarget(v.Copy.ID) == nil {
			r.Copies = appendNew(r.Copies, CopyResult{ID: v.Copy.ID, App: d.New.IdentityOf(v.App), Volume: v.Name})
		}
	}
	return r
}

// appendNew returns all with v, unless it has that. It does not write to the array of all.
func appendNew[T comparable](all []T, v T) []T {
	if slices.Contains(all, v) {
		return all
	}
	return append(slices.Clip(all), v)
}
