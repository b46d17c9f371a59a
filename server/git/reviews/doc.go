// Package reviews gives each pull request of an app's source, and each branch that a user asks for, a review app.
//
// The leader records the open pull requests in the state, deploys those whose newest commit has no result, and posts
// commit statuses. An interrupted deployment has no result, so the next leader repeats it. A review ends only when a
// complete list from the forge lacks it.
package reviews
