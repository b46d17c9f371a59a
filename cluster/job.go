package cluster

// JobState is what the scheduler remembers about a job.
type JobState struct{}
