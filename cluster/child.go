package cluster

// LevelDelivery is the feature level of jobs, sources, child apps, promotion, CI rules and SSH keys.
const LevelDelivery = 4

// Child marks an app or a database that belongs to another app, as part of a review app or a test run. It has the roles
// of its parent, and no backups, alerts, jobs or custom domains. Destroying it also destroys its volumes.
type Child struct {
	Parent AppName `json:"parent"`
}
