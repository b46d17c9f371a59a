// Package doctor holds the doctor command, which checks this host, the cluster and the current app. It changes nothing.
package doctor
