// Package service installs paas as a systemd service on the host that it runs on, and removes it.
//
// Install inspects the host, makes a list of steps, and runs them. Each step has an undo, so a failure leaves the host
// as it was, except for installed packages. A host that needs no step is not touched. Docker's configuration is never
// edited, and Docker is never restarted.
//
// All access to the system goes through Host, which tests replace.
package service
