// Package cachekey finds the steps of a Dockerfile that can see an app's secrets, and adds a key of that app to them,
// so that BuildKit does not share their layers. builder/DESIGN.md gives the reasons.
package cachekey
