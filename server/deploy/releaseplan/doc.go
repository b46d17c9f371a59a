// Package releaseplan decides what a release is and what it will do. All of its functions are pure.
//
// PlanRelease turns an Artifact and Overrides into a command. Preview describes the effect of that command, or of any
// other that changes an app, by applying it to a copy of the state. A dry run and the real change share the command,
// so they cannot disagree.
package releaseplan
