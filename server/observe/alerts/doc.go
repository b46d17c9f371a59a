// Package alerts evaluates alert rules on the leader, records alerts in the state, and notifies their targets.
// Package scheduler decides which alerts begin and end, and package notify formats the messages.
package alerts
