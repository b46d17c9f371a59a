package api

// SourceService is not implemented yet.
type SourceService interface{}

func addSourceRoutes(*table, SourceService) {}
