// Package docker finds the Docker Engine that the docker command uses, so that every part of paas uses the same engine.
// It reads Docker's environment variables and contexts, configures new clients, and defines the name by which
// containers reach their host. It sends no requests to the engine.
package docker
