// Package deploy builds images, commits releases and follows their rollouts.
//
// A caller begins a Session, which holds the app's turn, and passes values through three stages:
//
//  1. Source: it makes a releaseplan.Artifact, usually with Session.BuildSource, and replicates its images.
//  2. Plan: releaseplan.PlanRelease turns the artifact into a command and a preview.
//  3. Commit and watch: Session.Release proposes the command, and follows the release command and the rollout.
//
// The caller runs its own steps between the stages, so this package treats all apps alike. Package pipeline is the
// caller for the code of apps. This package also keeps build logs and replicates them between servers.
//
// A build of a source outlives its leader. The next one finds it with TakeOver. It runs the stages again, either in
// ResumeBuilds or because the caller repeats its request, and the new session takes over the record.
package deploy
