package api

// ReviewService is not implemented yet.
type ReviewService interface{}

func addReviewRoutes(*table, ReviewService) {}
