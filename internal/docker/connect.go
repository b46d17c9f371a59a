package docker

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/docker/docker/client"
)

// Connect returns a client of the engine that Find selects. It sends no request. The first request negotiates the
// newest API version that both sides support, and afterwards the client can only lower it. Make a new client if the
// engine may have been replaced.
func Connect() (*client.Client, error) {
	at, err := Find()
	if err != nil {
		return nil, err
	}
	options := []client.Opt{client.FromEnv}
	if at.Context != "" {
		options = []client.Opt{client.WithVersionFromEnv()}
		if at.tls != "" {
			options = append(options, client.WithTLSClientConfig(at.file("ca.pem"), at.file("cert.pem"), at.file("key.pem")))
		}
		options = append(options, client.WithHost(at.Host))
	}
	c, err := client.NewClientWithOpts(append(options, client.WithAPIVersionNegotiation())...)
	if err != nil {
		return nil, fmt.Errorf("configure the Docker client for %s: %w", at.Host, err)
	}
	return c, nil
}

// file returns the path of one of the context's certificate files, or "" if it does not exist.
func (e Endpoint) file(name string) string {
	path := filepath.Join(e.tls, name)
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}
