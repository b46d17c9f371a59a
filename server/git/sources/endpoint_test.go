package sources

import (
	"crypto/ed25519"
	"encoding/pem"
	"net"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"paas/cluster"
	"paas/server/git/forge/forgetest"
)

func TestPrivateCAIsTrustedOnlyIfItIsSet(t *testing.T) {
	t.Parallel()
	m, owner := newManager(t)
	server := forgetest.New(t, cluster.ForgeGitHub)
	server.Project("team/shop").Commit("main", forgetest.Files{"a": "1"})
	target, err := url.Parse(server.URL)
	check(t, err)
	front := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(target))
	defer front.Close()
	s := settings(front.URL+"/team/shop.git", forgetest.Token)
	_, err = m.SetSource(owner, "shop", s)
	wantCode(t, err, codeUnreachable, "--ca FILE")
	s.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}))
	if setup, err := m.SetSource(owner, "shop", s); err != nil || setup.Source.Forge != cluster.ForgeGitHub ||
		len(setup.Warnings) != 1 || !strings.Contains(setup.Warnings[0], "has a public certificate") { // the cluster has none
		t.Fatalf("got %+v, %v", setup, err)
	}
}

func TestChangedHostKeyIsRefused(t *testing.T) {
	t.Parallel()
	keys := [2]ssh.Signer{}
	for i := range keys {
		_, private, err := ed25519.GenerateKey(nil)
		check(t, err)
		keys[i], err = ssh.NewSignerFromKey(private)
		check(t, err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close()
	go func() {
		if conn, err := listener.Accept(); err == nil {
			config := &ssh.ServerConfig{NoClientAuth: true}
			config.AddHostKey(keys[0])
			_, _, _, _ = ssh.NewServerConn(conn, config) // the client gives up
			_ = conn.Close()
		}
	}()
	r := newRemote(t, "ssh://"+listener.Addr().String()+"/team/shop.git")
	r.endpoint.key = &sshKey{seed: make([]byte, ed25519.SeedSize), host: authorizedKey(keys[1].PublicKey())}
	_, err = r.Refs(t.Context())
	wantCode(t, err, codeAccess, "its host key has changed")
}
