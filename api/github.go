package api

// GitHubService is not implemented yet.
type GitHubService interface{}

func addGitHubRoutes(*table, GitHubService) {}
