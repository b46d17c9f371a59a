package deploy

import (
	"context"
	"errors"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy/buildpool"
	"paas/store/command"
)

// A Handover lets the next leader finish a deployment without its client.
type Handover struct {
	// Request is sealed by the caller, who also resumes it.
	Request cluster.Secret
	// Prepare makes durable what the release needs apart from the source. It may be nil.
	Prepare func(context.Context) error
}

// CanHandOver reports whether another server could continue a build. A single server does not resume builds after a
// restart, which a build may have caused.
func (d *Deployer) CanHandOver() bool {
	return d.Store.State().Supports(cluster.LevelBuildNodes) && len(d.Voters().Others) > 0
}

// recordStart records the build of a job, or takes over the one that an earlier leader has left for the same request.
func (s *Session) recordStart(ctx context.Context, job *buildpool.Job) error {
	d := s.d
	start := command.StartBuild{App: s.App.Name, Commit: job.Request.Commit, CommitInfo: s.CommitInfo, Node: d.Self,
		Resumable: job.Source != nil && d.CanHandOver()}
	orphan, err := s.adopt(ctx, start)
	if err != nil {
		return err
	}
	if start.Resumable && orphan == "" && s.Handover != nil {
		if start.Request, err = s.storeRequest(ctx, job.Source); err != nil && ctx.Err() == nil {
			s.Report.Warn("this build will not survive a leader change: " + control.FailureText(err))
			start.Resumable = false
		}
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	recording, cancel := control.CleanupContext(ctx) // so that a client that disconnects leaves no unfinished record
	defer cancel()
	start.By = d.By(ctx)
	var c command.Command = start
	resumes := 0
	if orphan != "" {
		if err := d.Authorize(start); err != nil {
			return err
		}
		if b, err := d.Store.State().Build(orphan); err == nil {
			resumes = b.Resumes + 1
		}
		c = command.ResumeBuild{By: d.CleanupBy(ctx), ID: orphan, Node: d.Self}
	}
	out, err := s.propose(recording, c)
	if err != nil {
		return err
	}
	s.logName = resumedLogName(out.Build, resumes)
	job.ID, s.Result.Build = out.Build, out.Build
	if start.Resumable {
		job.HandedOver = func() bool { return s.handedOver(ctx) }
		step := cluster.NewFix("if the leader fails, follow it", "paas builds log %s -a %s", out.Build, s.App.Name).
			After("Starting build %s", out.Build)
		if orphan != "" {
			step = cluster.Fix{Text: fmt.Sprintf("Continuing build %s after a leader change", out.Build)}
		}
		s.Report.Send(api.Progress{Kind: api.ProgressStep, Text: step.String(), Fix: step.IfCommand(), Resumable: new(*s.Result),
			Verbose: orphan == ""})
	}
	return nil
}

func (s *Session) storeRequest(ctx context.Context, source *buildpool.Source) (*cluster.BuildRequest, error) {
	archive, err := source.Archive(ctx)
	if err == nil && s.Handover.Prepare != nil {
		err = s.Handover.Prepare(ctx)
	}
	if err != nil {
		return nil, err
	}
	name, err := s.d.stored.Add(ctx, archive.Path)
	if err != nil {
		return nil, err
	}
	return &cluster.BuildRequest{Source: name, Data: s.Handover.Request}, nil
}

// adopt returns the build that the session continues, or "". It cancels the other resumable builds of the app, which
// nobody runs because the session has the app's turn.
func (s *Session) adopt(ctx context.Context, start command.StartBuild) (cluster.BuildID, error) {
	adopted, st := s.resumes, s.d.Store.State()
	if s.termEnded() { // st may have the builds of later leaders
		return "", notLeading(ctx)
	}
	for b := range st.Builds(s.App.Name) {
		same := start.Resumable && s.Handover == nil && b.Request == nil && b.Commit == start.Commit && b.CreatedBy == s.d.By(ctx).Actor
		switch {
		case !b.Resumable || b.ID == adopted:
		case same && adopted == "":
			adopted = b.ID
		default:
			if err := s.d.endOrphan(ctx, b.ID, cluster.BuildCancelled, "a newer build has replaced it"); err != nil {
				return "", err
			}
		}
	}
	return adopted, nil
}

// handedOver reports whether the session's work is ending because this server stops or no longer leads.
func (s *Session) handedOver(ctx context.Context) bool {
	cause := context.Cause(ctx)
	return s.termEnded() || errors.Is(cause, ErrStopping) || errors.Is(cause, control.ErrNotLeading)
}

// Conclude must follow a build and its release, with their error. If the build is still resumable, it either leaves it
// to the next leader and says so in its result, or ensures that no leader resumes it.
func (s *Session) Conclude(ctx context.Context, failure error) error {
	b, err := s.d.Store.State().Build(s.Result.Build)
	if err != nil || !b.Resumable {
		return failure
	}
	// A transfer of leadership refuses proposals, but may fail, and then there is no next leader.
	for range wait.Attempts(context.WithoutCancel(ctx)) {
		if s.handedOver(ctx) || s.d.TermEnded(context.WithoutCancel(ctx)) {
			break
		}
		if cluster.KindOf(s.settle(ctx, b, failure)) != cluster.KindUnavailable {
			return failure
		}
	}
	if failure == nil {
		return nil
	}
	e := cluster.Errorf(cluster.KindUnavailable, api.CodeBuildContinues, "the leader changed during build %s", b.ID).Wrap(failure)
	if b.Request == nil {
		return e.WithHint("repeat the command, which continues that build")
	}
	return e.Because("the next leader finishes it and deploys the result").
		WithFix("follow it", "paas builds log %s -a %s", b.ID, b.App)
}

func (s *Session) settle(ctx context.Context, b *cluster.Build, failure error) error {
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	if failure != nil && (s.resumes != "" || !b.State.Ended()) { // only the record can tell the user
		return s.d.endOrphan(ctx, b.ID, cluster.BuildFailed, control.ErrorLine(failure))
	}
	_, err := s.d.Store.Propose(ctx, command.CloseBuild{By: control.Platform(), ID: b.ID})
	return err
}
