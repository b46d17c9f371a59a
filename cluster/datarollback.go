package cluster

import (
	"crypto/sha256"
	"fmt"
	"time"
)

// DataPoint locates the data that a database or a volume had before a deployment: in its backups, or in a kept volume.
type DataPoint struct {
	// Database is the owner of the data. With Files, it is an app.
	Database AppID `json:"database"`
	// Files names a volume of that app. It is "" for a managed database, and needs LevelOrigins.
	Files VolumeName `json:"files,omitempty"`
	// Moment is the end of the last backup or log piece in Archive before the release command. With a log, it is by the
	// database's clock. It is zero if the database did not respond.
	Archive ArchiveID `json:"archive,omitempty"`
	Moment  time.Time `json:"moment,omitzero"`
	// Volume has the data that a DataRollback replaced. It is cleared when that volume is used again.
	Volume VolumeID `json:"volume,omitempty"`
}

// SameData reports whether both points are of one database or volume.
func (p DataPoint) SameData(other DataPoint) bool {
	return p.Database == other.Database && p.Files == other.Files
}

// LiveVolume names the volume in which owner has the present data of p.
func (p DataPoint) LiveVolume(owner *App) VolumeName {
	if owner.Service != nil {
		return owner.Service.Volume()
	}
	return p.Files
}

// Describe returns a text such as "database db" or "volume uploads of blog".
func (p DataPoint) Describe(owner *App) string {
	if p.Files == "" {
		return "database " + string(owner.Name)
	}
	return fmt.Sprintf("volume %s of %s", p.Files, owner.Name)
}

// DataRollbackPhase is the progress of a DataRollback.
type DataRollbackPhase string

// The phases, in their order. Volumes and release change together, at the end of DataSwapping.
const (
	DataRestoring DataRollbackPhase = "restoring" // backups are restored into new volumes, while everything runs
	DataDraining  DataRollbackPhase = "draining"  // the app stops
	DataSwapping  DataRollbackPhase = "swapping"  // the databases and the other users of the volumes stop
	DataOpening   DataRollbackPhase = "opening"   // those start
	DataStarting  DataRollbackPhase = "starting"  // the app starts
	DataEnded     DataRollbackPhase = "ended"
)

// DataRollback returns an app to an earlier release, and its databases and volumes to the data of that release.
type DataRollback struct {
	ID    string            `json:"id"`
	Phase DataRollbackPhase `json:"phase"`
	To    ReleaseVersion    `json:"to"`
	// Keep lists the variables that stay as they are.
	Keep  []string   `json:"keep,omitempty"`
	Swaps []DataSwap `json:"swaps"`
	// Resumes lists the app's process types that the rollback has stopped.
	Resumes []ProcessType `json:"resumes,omitempty"`
	// OthersResume lists the process types of other apps that it has stopped, because they mount one of the volumes.
	OthersResume []ProcessRef `json:"others_resume,omitempty"`
	// Runs lists the migration runs whose changes are on only one side of the swap. Each swap inverts their Undone.
	Runs []RunRef `json:"runs,omitempty"`
	// Returns is set if the app was healthy at first. The swap is then reverted if the app does not start.
	Returns bool `json:"returns,omitempty"`
	// Deployment is set by the swap.
	Deployment DeploymentID `json:"deployment,omitempty"`
	// Failure is "" on success. If it is set before DataEnded, the phases run a second time to revert the swap.
	Failure string `json:"failure,omitempty"`
	// Reverted is set once that second swap is made.
	Reverted  bool      `json:"reverted,omitempty"`
	CreatedBy string    `json:"created_by"`
	CreatedAt time.Time `json:"created_at"`
}

// ProcessRef identifies a process type across renames of its app.
type ProcessRef struct {
	App  AppID       `json:"app"`
	Type ProcessType `json:"type"`
}

// RunRef identifies a RunResult.
type RunRef struct {
	Job ProcessRef   `json:"job"`
	ID  AllocationID `json:"id"`
}

// DataSwap gives a database or a volume the data of a DataPoint.
type DataSwap struct {
	Point DataPoint `json:"point"`
	// Replaces is the volume in use; that of the primary, if there is a standby.
	Replaces VolumeID `json:"replaces"`
	// Clones is set if Point.Volume is on another node, so that a copy of it is swapped in.
	Clones bool `json:"clones,omitempty"`
	// Resumes lists the database's process types that the rollback has stopped.
	Resumes []ProcessType `json:"resumes,omitempty"`
}

// Active reports whether r, which may be nil, is in progress.
func (r *DataRollback) Active() bool { return r != nil && r.Phase != DataEnded }

// Fills reports whether the swap needs a new volume, as opposed to a kept one.
func (s DataSwap) Fills() bool { return s.Point.Volume == "" || s.Clones }

// ForRollback names the volume that a DataRollback fills to replace n.
func (n VolumeName) ForRollback() VolumeName {
	if name := n + "-rollback"; name.Validate() == nil {
		return name
	}
	return VolumeName(fmt.Sprintf("%.24s-%.3x-rollback", n, sha256.Sum256([]byte(n))))
}

// AppWithID returns nil if the app is gone or being destroyed.
func (s *State) AppWithID(id AppID) *App {
	for a := range s.Apps() {
		if a.Identity() == id && !a.Destroying {
			return a
		}
	}
	return nil
}

// SwapSource returns the volume that r is going to give to owner, or nil if it is gone. It may still be incomplete.
func (s *State) SwapSource(r *DataRollback, owner *App, swap DataSwap) *Volume {
	if v := s.VolumeByID(owner.Name, swap.Point.Volume); v != nil && !v.Destroyed && !swap.Fills() {
		return v
	}
	// A copy changes the ID of its target with each attempt.
	v, err := s.Volume(owner.Name, swap.Point.LiveVolume(owner).ForRollback())
	if err == nil && swap.Fills() && v.CreatedAt.Equal(r.CreatedAt) {
		return v
	}
	return nil
}
