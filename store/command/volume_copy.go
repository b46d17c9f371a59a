package command

import (
	"cmp"
	"fmt"
	"time"

	"paas/cluster"
)

// RollBackCopy destroys a volume if it is still incomplete. It goes by the ID, because a move that was finished
// meanwhile has given the name to the volume with the old data.
type RollBackCopy struct {
	By
	App cluster.AppName
	ID  cluster.VolumeID
}

func (c RollBackCopy) apply(d *cluster.Draft) (Outcome, error) {
	v := d.State().VolumeByID(c.App, c.ID)
	if v == nil || !v.Incomplete || v.Destroyed {
		return Outcome{}, errUnchanged
	}
	return DestroyVolume{By: c.By, App: c.App, Name: v.Name}.apply(d)
}

// BeginVolume makes an incomplete volume on a node, for data to be copied into.
type BeginVolume struct {
	By
	App  cluster.AppName
	Name cluster.VolumeName
	Node cluster.NodeID
	// Location can only be a disk.
	Location cluster.VolumeLocation `cbor:",omitzero"`
}

func (c BeginVolume) apply(d *cluster.Draft) (Outcome, error) {
	if _, err := d.State().Volume(c.App, c.Name); err == nil {
		return Outcome{}, cluster.Conflict("volume_exists", "nothing was copied").
			Because("app %s already has a volume %s, and a copy never overwrites data", c.App, c.Name).
			WithFix("choose another name, or destroy that volume", "paas volumes destroy %s -a %s", c.Name, c.App)
	}
	c.Location.Directory = ""
	if _, err := CreateVolume(c).apply(d); err != nil {
		return Outcome{}, err
	}
	changeVolume(d, c.App, c.Name, func(v *cluster.Volume) { v.Incomplete = true })
	return Outcome{}, nil
}

// BeginMove begins to move volume Name: it makes the incomplete volume To on Node, and stops the process type that has
// Name. FinishVolume finishes the move and RollBackCopy undoes it. Both start the process type again.
type BeginMove struct {
	By
	App      cluster.AppName
	Name, To cluster.VolumeName
	Node     cluster.NodeID
	Location cluster.VolumeLocation `cbor:",omitzero"`
}

func (c BeginMove) apply(d *cluster.Draft) (Outcome, error) {
	return c.begin(d, BeginVolume{By: c.By, App: c.App, Name: c.To, Node: c.Node, Location: c.Location}.apply)
}

// begin applies c, and calls prepare in place of the creation of the target.
func (c BeginMove) begin(d *cluster.Draft, prepare func(*cluster.Draft) (Outcome, error)) (Outcome, error) {
	v, err := d.State().Volume(c.App, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if err := checkNotMoving(d.State(), v); err != nil {
		return Outcome{}, err
	}
	if _, err := prepare(d); err != nil {
		return Outcome{}, err
	}
	return c.stopUsers(d, v)
}

// FinishVolume records that an incomplete volume has all its data. With Replaces it takes over that
// volume's name and attachment, and leaves its own name to it. That is refused while a replica has that volume.
type FinishVolume struct {
	By
	App      cluster.AppName
	Name     cluster.VolumeName
	Replaces cluster.VolumeName
}

func (c FinishVolume) apply(d *cluster.Draft) (Outcome, error) { return c.finish(d, "moved") }

// finish applies c. verb tells in events and errors what happens to the volume that is replaced.
func (c FinishVolume) finish(d *cluster.Draft, verb string) (Outcome, error) {
	v, err := d.State().Volume(c.App, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if !v.Incomplete {
		return Outcome{}, cluster.Conflict("volume_exists", "the copy was aborted").
			Because("another volume is now named %s", c.Name)
	}
	changeVolume(d, c.App, c.Name, func(v *cluster.Volume) {
		v.Incomplete, v.Written = false, true
		v.ClearResumes()
	})
	resumeVolume(c.By, d, v)
	if c.Replaces == "" {
		return Outcome{}, nil
	}
	old, err := d.State().Volume(c.App, c.Replaces)
	if err != nil {
		return Outcome{}, err
	}
	if a := d.State().HolderOf(old); a != nil {
		return Outcome{}, cluster.Conflict("volume_used", "volume %s was not %s", old.Name, verb).
			Because("%s started using it during the copy", a.Instance()).WithHint("run the command again")
	}
	changeVolume(d, c.App, c.Name, func(v *cluster.Volume) { v.SetAttachments(old.Attachments()...) })
	changeVolume(d, c.App, c.Replaces, func(v *cluster.Volume) { v.SetAttachments() })
	succeedVolume(d, old, v.ID)
	text := sentence(d, "volume.moved", old.Name, verb, c.Name)
	if verb == imported && !old.Written {
		text = fmt.Sprintf("volume %s imported", old.Name)
	}
	c.event(d, cluster.Event{Action: "volume." + verb, App: c.App, Target: string(old.Name), Text: text})
	return Outcome{}, swapNames(d, c.App, c.Name, c.Replaces)
}

// BeginCopy creates the incomplete volume Name on Node, and records the copy that the leader has to make into it. A
// copy that replaces a volume also stops its process types. A copy of kind CopyService creates Service instead, with its
// volume. For one of kind CopyImport, Name is the incomplete volume Uploaded, which has all data. A live move
// creates a target for each of its volumes, and leaves the stop to AdvanceMove.
type BeginCopy struct {
	By
	App     cluster.AppName
	Name    cluster.VolumeName
	Node    cluster.NodeID
	Copy    cluster.VolumeCopy
	Service *CreateService

	Uploaded cluster.VolumeID `cbor:",omitempty"`
	// Disk is for the copy of Copy.From, as cluster.State.DiskForCopy takes it.
	Disk string `cbor:",omitempty"`
}

func (c BeginCopy) apply(d *cluster.Draft) (Outcome, error) {
	if c.Copy.ID == "" || d.State().CopyTarget(c.Copy.ID) != nil || (c.Copy.Kind == cluster.CopyService) != (c.Service != nil) {
		return Outcome{}, cluster.Invalid("data_backup", "nothing was copied").Because("the copy is not valid")
	}
	var begin Command = BeginVolume{By: c.By, App: c.App, Name: c.Name, Node: c.Node}
	c.Copy.Phase, c.Copy.Attempts = cluster.CopyPreparing, 0
	switch kind := c.Copy.Kind; {
	case c.Copy.IsLiveMove():
		return Outcome{}, c.beginLiveMove(d)
	case kind == cluster.CopyImport:
		begin, c.Copy.Phase = beginImport(c), cluster.CopyWriting
	case c.Copy.InPlaceOf != "":
		begin = beginInPlace(c)
	case kind == cluster.CopyService:
		create := *c.Service
		create.By, create.Restore = c.By, true
		begin, c.App, c.Name = create, create.Name, create.Service.Volume()
	case kind == cluster.CopyMove || kind == cluster.CopyClone:
		source, err := d.State().Volume(c.App, c.Copy.From)
		if err == nil {
			err = checkCopySource(d.State(), source)
		}
		if err != nil {
			return Outcome{}, err
		}
		c.Copy.Source = source.ID
		if c.Copy.Kind == cluster.CopyMove {
			begin = BeginMove{By: c.By, App: c.App, Name: source.Name, To: c.Name, Node: c.Node}
		}
	}
	if _, err := begin.apply(d); err != nil {
		return Outcome{}, err
	}
	if original, _ := d.State().Volume(c.App, c.Copy.From); c.Uploaded == "" {
		if err := locateCopy(d, c, original); err != nil {
			return Outcome{}, err
		}
	}
	changeVolume(d, c.App, c.Name, func(v *cluster.Volume) { v.Copy = &c.Copy })
	c.recordStart(d)
	return Outcome{}, nil
}

func (c BeginCopy) recordStart(d *cluster.Draft) {
	if v := d.State().CopyTarget(c.Copy.ID); d.State().Supports(cluster.LevelTasks) {
		c.event(d, cluster.Event{Action: "copy.started", App: v.App, Target: string(v.Name), Text: v.Operation() + " started"})
	}
}

// checkCopySource refuses a source that is incomplete, or that another copy is about to replace.
func checkCopySource(s *cluster.State, source *cluster.Volume) error {
	for v := range s.VolumesOf(source.App) {
		if v.Copy != nil && (v.ID == source.ID || v.Copy.Replaces() == source.ID) {
			return cluster.Conflict("volume_used", "nothing was copied").Because("%s is in progress", v.Operation()).
				WithFixes(cluster.Details("wait for it", "paas volumes -a %s", v.App),
					cluster.NewFix("or roll it back", "%s", v.CancelAdvice()))
		}
	}
	return nil
}

// unfinishedTarget returns the target of a copy that has yet to write its data, and can.
func unfinishedTarget(s *cluster.State, id cluster.CopyID) (*cluster.Volume, error) {
	v := s.CopyTarget(id)
	if v == nil || !v.Incomplete {
		return nil, cluster.Conflict("volume_used", "the copy is no longer in progress").WithDetails("", "paas events")
	}
	return v, s.CopyObstacle(v)
}

// AttemptCopy has to precede each attempt to write the target. If an earlier attempt may have written to it, the target
// is destroyed and replaced by an empty volume with a new ID. In a restore, Moment is the time of the backup. A live
// move returns to its first pass, and starts what it has stopped.
type AttemptCopy struct {
	By
	ID     cluster.CopyID
	Moment time.Time
}

func (c AttemptCopy) apply(d *cluster.Draft) (Outcome, error) {
	found, err := unfinishedTarget(d.State(), c.ID)
	if err != nil {
		return Outcome{}, err
	}
	if found.Copy.Attempts >= cluster.MaxCopyAttempts {
		return Outcome{}, cluster.Conflict("data_backup", "%s was rolled back", found.Operation()).
			Because("it was interrupted %d times", found.Copy.Attempts).
			WithFix("check the nodes, and run the command again", "paas nodes")
	}
	for _, target := range d.State().CopyTargets(c.ID) {
		v, next := *target, *target.Copy
		if next.Phase != cluster.CopyPreparing {
			discard(d, target)
			v.ID = nextVolumeID(d)
			if target.ID == found.ID {
				c.event(d, cluster.Event{Action: "copy.restarted", App: v.App, Target: string(v.Name),
					Text: v.Operation() + " was interrupted and is restarting"})
			}
		}
		next.Phase, next.Attempts, next.Moment = cluster.CopyWriting, next.Attempts+1, c.Moment
		if next.IsLiveMove() {
			next.Phase = cluster.CopyPrecopying
			resumeVolume(c.By, d, target)
			v.ClearResumes()
		}
		v.Copy = &next
		d.PutVolume(v)
	}
	return Outcome{}, nil
}

// discard destroys an incomplete volume. Its node removes the data.
func discard(d *cluster.Draft, found *cluster.Volume) {
	if _, err := d.State().Node(found.Node); err != nil {
		d.RemoveVolume(found)
		return
	}
	v := *found
	v.Destroyed, v.Copy = true, nil
	v.ClearResumes()
	v.SetAttachments()
	d.PutVolume(v)
}

// FinishCopy records that Volume, the target of the newest attempt, has all data. A move swaps it with its source and
// starts the process type that it stopped. The copy ends, unless it restores a service; then it enters the phase
// CopyStarting. In a live move, Volume is the first target, and stands for all.
type FinishCopy struct {
	By
	ID     cluster.CopyID
	Volume cluster.VolumeID
}

func (c FinishCopy) apply(d *cluster.Draft) (Outcome, error) {
	v, err := unfinishedTarget(d.State(), c.ID)
	if err != nil {
		return Outcome{}, err
	}
	if v.ID != c.Volume || v.Copy.Phase != cluster.CopyWriting {
		return Outcome{}, volumeChanged(v.App, c.Volume)
	}
	if v.Copy.Replaces() != "" && d.State().Supports(cluster.LevelTasks) {
		recordCopyFinished(c.By, d, v, "")
	}
	if v.Copy.IsLiveMove() {
		return Outcome{}, finishLiveMove(c.By, d, c.ID)
	}
	if v.Copy.InPlaceOf != "" {
		return Outcome{}, finishInPlace(c.By, d, v)
	}
	finish := FinishVolume{By: c.By, App: v.App, Name: v.Name}
	var next *cluster.VolumeCopy
	switch v.Copy.Kind {
	case cluster.CopyService:
		next = new(*v.Copy)
		next.Phase = cluster.CopyStarting
	case cluster.CopyMove:
		source := d.State().VolumeByID(v.App, v.Copy.Source)
		finish.Replaces = source.Name
		if d.State().IsLeftover(source) {
			d.AddLeftoverVolume(v)
		}
	default:
		recordCopyFinished(c.By, d, v, "")
		inheritSchedule(c.By, d, v)
	}
	changeVolume(d, v.App, v.Name, func(v *cluster.Volume) { v.Copy = next })
	return finish.apply(d)
}

// recordCopyFinished records the end of a copy. problem is a later step that failed, or "".
func recordCopyFinished(b By, d *cluster.Draft, v *cluster.Volume, problem string) {
	text := v.Operation() + " finished"
	if problem != "" {
		text += ", but: " + problem
		problem = text
	}
	recordCopyResult(d, v.Copy.ID, problem)
	b.event(d, cluster.Event{Action: "copy.finished", App: v.App, Target: string(v.Name), Text: text})
}

// EndCopy ends a copy. It is rolled back for the reason Why, unless it restores a service that runs. Nothing changes
// while that service is being rolled out.
type EndCopy struct {
	By
	ID  cluster.CopyID
	Why string
	// IfIncomplete leaves a copy alone once its target has all data.
	IfIncomplete bool `cbor:",omitempty"`
}

func (c EndCopy) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	targets := s.CopyTargets(c.ID)
	if len(targets) == 0 || c.IfIncomplete && !targets[0].Incomplete {
		return Outcome{}, errUnchanged
	}
	v := targets[0]
	app, err := s.App(v.App)
	service := err == nil && v.Copy.Kind == cluster.CopyService && v.Attached()
	if service && app.Current == 0 && s.ActiveDeployment(v.App) != nil {
		return Outcome{}, errUnchanged
	}
	changeVolume(d, v.App, v.Name, func(v *cluster.Volume) { v.Copy = nil })
	if service && app.Current != 0 {
		recordCopyFinished(c.By, d, v, c.Why)
		return Outcome{}, nil
	}
	why := cmp.Or(c.Why, "it was cancelled")
	if !v.Incomplete {
		why += fmt.Sprintf("; the restored data is kept in volume %s", v.Name)
	}
	recordCopyFailed(c.By, d, v, why)
	if service {
		if _, err := (DestroyApp{By: c.By, Name: v.App}).apply(d); err != nil {
			return Outcome{}, nil // it has changed nothing: an app is linked to the service, which the user has to undo
		}
	}
	for _, v := range targets {
		if v.Incomplete {
			discard(d, v)
			resumeVolume(c.By, d, v)
		}
	}
	return Outcome{}, nil
}

func recordCopyFailed(b By, d *cluster.Draft, v *cluster.Volume, why string) {
	text := v.Operation() + " was rolled back: " + why
	recordCopyResult(d, v.Copy.ID, text)
	b.event(d, cluster.Event{Action: "copy.failed", App: v.App, Target: string(v.Name), Text: text})
}
