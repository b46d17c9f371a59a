// Package deploy turns sources and images into releases, and follows their rollout.
//
//	queue → build → tests → replicate the image → release command → rollout
//
// One change of an app runs at a time. The package also keeps build logs and replicates them between servers.
package deploy
