package server

import (
	"net"
	"net/http"

	"paas/cluster"
	"paas/server/control"
	"paas/server/githost"
	"paas/server/gitssh"
)

// composeAccess builds CI rules, SSH keys and the SSH server.
func (s *Server) composeAccess(c Config, _ *features) (_ []control.Part, err error) {
	if s.sshListener, err = c.openSSHPort(); err != nil {
		return nil, err
	}
	ssh := gitssh.New(s.Plane, gitssh.Config{Listener: s.sshListener, Peers: s.peers, Ticket: s.auth.GitTicket,
		RepositoryURL: s.lfsRepositoryURL,
		API:           http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.front.handler.ServeHTTP(w, r) })})
	return []control.Part{ssh.Part(), s.auth.CredentialPart(ssh)}, nil
}

// openSSHPort returns nil if SSH is off.
func (c Config) openSSHPort() (net.Listener, error) {
	if c.SSH == "" {
		return nil, nil
	}
	c.Listen = c.SSH
	l, err := c.openPort()
	if err != nil {
		return nil, cluster.Conflict("listen", "the server cannot listen for SSH on %s", c.SSH).Because("%v", err).
			WithHint("stop the process that uses the port, or choose another address with --ssh").Wrap(err)
	}
	return l, nil
}

// lfsRepositoryURL returns the HTTPS URL to which SSH clients send large files. It prefers the cluster's domain if that
// has a public certificate, because the holder of a key may not have the internal CA.
func (s *Server) lfsRepositoryURL(app cluster.AppName) string {
	if domain := s.Store.State().Settings().Domain; s.cfg.ACME.Directory != "" && !domain.Private() {
		return s.cfg.webPorts().SecureURL(domain) + githost.PathPrefix + string(app) + ".git"
	}
	return s.GitURL(app)
}
