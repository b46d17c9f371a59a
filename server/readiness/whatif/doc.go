// Package whatif predicts the effects of lost nodes, new nodes and scaling. It is pure: it runs the scheduler and the
// store's commands on drafts of the state, and commits nothing.
//
// A prediction starts from a baseline, in which each app runs its current release and every placed replica is healthy.
// A deployment in progress, a crash or a job therefore takes no additional room. A loss marks nodes as down and takes
// one plan: nothing frees room afterwards, so further plans would place no more.
//
// Predict computes a Prediction for all apps, which can be shared. Its Report words it for one user.
package whatif
