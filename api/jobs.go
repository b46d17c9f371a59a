package api

// JobService is not implemented yet.
type JobService interface{}

func addJobRoutes(*table, JobService) {}
