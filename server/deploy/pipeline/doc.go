// Package pipeline deploys the code of apps, and previews their changes.
//
// An upload, a commit, an image, a promotion and a rebuild each make a releaseplan.Artifact, which a deploy.Session then
// releases. A rollback needs no artifact, because it repeats an earlier release.
package pipeline
