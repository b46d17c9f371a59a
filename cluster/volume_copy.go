package cluster

import (
	"fmt"
	"slices"
	"time"

	"paas/cluster/radix"
)

// CopyID identifies a VolumeCopy in all of its attempts. It is random.
type CopyID string

// CopyKind is the operation that a VolumeCopy performs.
type CopyKind string

// The kinds of copies.
const (
	CopyMove    CopyKind = "move"    // the target replaces the source volume
	CopyClone   CopyKind = "clone"   // the target gets the files of the source volume
	CopyRestore CopyKind = "restore" // the target gets the files of a backup
	CopyService CopyKind = "service" // the target gets the database of a backup, and its new service starts
	CopyImport  CopyKind = "import"  // the target has the files of an upload already, and replaces InPlaceOf
	CopyEmpty   CopyKind = "empty"   // the target gets no files, and replaces InPlaceOf
)

// CopyPhase is the progress of a VolumeCopy.
type CopyPhase string

// The phases of a copy, in their order.
const (
	CopyPreparing  CopyPhase = "preparing"  // nothing was written to the target
	CopyPrecopying CopyPhase = "precopying" // a live move copies its volumes while they are in use
	CopyStopping   CopyPhase = "stopping"   // a live move waits for the end of the replicas that it has stopped
	CopyWriting    CopyPhase = "writing"    // the target may hold a part of the data
	CopyStarting   CopyPhase = "starting"   // the target is complete, and its service does not run yet
)

// MaxCopyAttempts limits how often a copy starts, because the copy itself may be the reason why each leader fails.
const MaxCopyAttempts = 5

// VolumeCopy records an operation that fills a volume, so that any leader can finish it. It is part of the target
// volume until the operation is finished or rolled back.
type VolumeCopy struct {
	ID       CopyID    `json:"id"`
	Kind     CopyKind  `json:"kind"`
	Phase    CopyPhase `json:"phase"`
	Attempts int       `json:"attempts,omitempty"`
	// From is the name of the volume that is copied or restored. Source is its ID in a move or a clone.
	From   VolumeName `json:"from"`
	Source VolumeID   `json:"source,omitempty"`
	// Archive and Moment select the backup of a restore. With Latest the user named no time, so a later one will do.
	Archive ArchiveID `json:"archive,omitempty"`
	Moment  time.Time `json:"moment,omitzero"`
	Latest  bool      `json:"latest,omitempty"`
	// Plan and Standby ("", "async" or "sync") are the settings of a restored service.
	Plan    string `json:"plan,omitempty"`
	Standby string `json:"standby,omitempty"`
	// InPlaceOf makes a restore, a clone or an import replace that volume. From is then its name.
	InPlaceOf VolumeID `json:"in_place_of,omitempty"`
	// Volumes names all volumes of a live move, which may belong to several apps of a project. Each has its own target
	// with the same ID, and Part is its position in the list.
	Volumes []VolumeName `json:"volumes,omitempty"`
	Part    int          `json:"part,omitempty"`
}

// Replaces returns the volume whose name and attachments the target takes over, or "". c may be nil.
func (c *VolumeCopy) Replaces() VolumeID {
	switch {
	case c == nil:
		return ""
	case c.Kind == CopyMove:
		return c.Source
	}
	return c.InPlaceOf
}

// KeptStandby returns the name under which a restore in place keeps the volume of a standby, if the primary's is kept
// as n.
func (n VolumeName) KeptStandby() VolumeName { return n + "-b" }

// CopyTarget returns the first of CopyTargets, or nil if the copy has ended.
func (s *State) CopyTarget(id CopyID) *Volume {
	if all := s.CopyTargets(id); len(all) > 0 {
		return all[0]
	}
	return nil
}

// CopyTargets returns the volumes that a copy fills, ordered by VolumeCopy.Part. Only a live move has more than one.
func (s *State) CopyTargets(id CopyID) (all []*Volume) {
	for v := range s.Volumes() {
		if v.Copy != nil && v.Copy.ID == id {
			all = append(all, v)
		}
	}
	slices.SortFunc(all, func(a, b *Volume) int { return a.Copy.Part - b.Copy.Part })
	return all
}

// Operation names the copy into v, as in "the move of volume data". v.Copy must be set.
func (v *Volume) Operation() string {
	if v.Copy.IsLiveMove() {
		return "the move of " + VolumeList(v.Copy.Volumes)
	}
	if v.Copy.Kind == CopyImport {
		return fmt.Sprintf("the import into volume %s", v.Copy.From)
	}
	if v.Copy.Kind == CopyEmpty {
		return fmt.Sprintf("the reset of database %s", v.App)
	}
	if v.Copy.InPlaceOf != "" {
		return fmt.Sprintf("the restore of volume %s in place", v.Copy.From)
	}
	switch v.Copy.Kind {
	case CopyService:
		return fmt.Sprintf("the restore of database %s", v.App)
	case CopyMove:
		return fmt.Sprintf("the move of volume %s", v.Copy.From)
	}
	return fmt.Sprintf("the %s of volume %s into %s", v.Copy.Kind, v.Copy.From, v.Name)
}

// CancelAdvice returns the command that rolls back the copy into v. v.Copy must be set.
func (v *Volume) CancelAdvice() string {
	if v.Copy.Kind == CopyService {
		return fmt.Sprintf("paas databases destroy %s --yes", v.App)
	}
	return fmt.Sprintf("paas volumes destroy %s -a %s --yes", v.Name, v.App)
}

func (v *Volume) rolledBack() *Error {
	return Conflict("volume_used", "%s was rolled back", v.Operation()).WithDetails("", "paas events -a %s", v.App)
}

// missingForCopy returns an error if the app, the source or a node of the copy into v is gone.
func (s *State) missingForCopy(v *Volume) error {
	failed := v.rolledBack()
	app, err := s.App(v.App)
	if err != nil || app.Destroying || v.Copy.Kind == CopyService && !v.Attached() {
		return failed.Because("%s was destroyed", v.App)
	}
	if _, err := s.Node(v.Node); err != nil {
		return failed.Because("the destination node was removed")
	}
	if v.Copy.Source != "" {
		source := s.VolumeByID(v.App, v.Copy.Source)
		if source == nil || source.Destroyed {
			return failed.Because("volume %s was destroyed", v.Copy.From)
		}
		if _, err := s.Node(source.Node); err != nil && (source.Written || !v.Copy.IsLiveMove()) {
			return failed.Because("the node of volume %s was removed", source.Name)
		}
	}
	return nil
}

// CopyObstacle returns why the copy into v can never be finished, or nil. v.Copy must be set.
func (s *State) CopyObstacle(v *Volume) error {
	if v.Copy.IsLiveMove() {
		return s.moveObstacle(v)
	}
	if err := s.missingForCopy(v); err != nil || v.Copy.Replaces() == "" {
		return err
	}
	failed := v.rolledBack()
	old := s.VolumeByID(v.App, v.Copy.Replaces())
	if old == nil || old.Destroyed || v.Copy.InPlaceOf != "" && old.Name != v.Copy.From {
		return failed.Because("volume %s was destroyed or replaced", v.Copy.From)
	}
	for _, a := range old.Attachments() {
		if app, ok := radix.Get(s.apps, old.AppOf(a)); ok && app.Current != 0 && !app.Stops(a.Process) {
			return failed.Because("%s was started and may modify the data", a).WithHint("run the command again")
		}
	}
	return nil
}
