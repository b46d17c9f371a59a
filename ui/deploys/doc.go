// Package deploys has the pages for builds, deployments and releases.
package deploys
