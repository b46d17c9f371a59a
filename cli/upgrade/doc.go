// Package upgrade is the command "paas cluster upgrade". It uploads a release and shows the progress; the leader does the
// work (server/fleet/upgrade).
package upgrade
