// Package tasks runs long operations without a client, such as those that the dashboard starts.
//
// A task's steps and position are in the state, so a new leader continues it. Each step calls the same services as the
// operation's route, with the rights of the token that started the task. The changes of a step carry its ID in the audit
// log. That tells the next leader whether to follow what the step has committed, or to run it again.
package tasks
