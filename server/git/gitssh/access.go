package gitssh

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/store/command"
)

const (
	hostKeyPurpose = "ssh/host-key"
	addressPath    = "/ssh-address"
	// peerTimeout limits the wait for another server's response.
	peerTimeout = 2 * time.Second
)

// EnsureHostKey creates the cluster's host key if there is none. It must run on the leader.
func (s *Server) EnsureHostKey(ctx context.Context) error {
	if s.Store.State().HostKey() != nil {
		return nil
	}
	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return fmt.Errorf("generate the SSH host key: %w", err)
	}
	signer, err := ssh.NewSignerFromKey(private)
	if err != nil {
		return fmt.Errorf("generate the SSH host key: %w", err)
	}
	seed, err := s.Sealer.Seal(private.Seed(), hostKeyPurpose)
	if err != nil {
		return err
	}
	_, err = s.Store.Propose(ctx, command.SetHostKey{By: s.By(ctx),
		Key: cluster.HostKey{PublicKey: formatKey(signer.PublicKey()), Seed: seed}})
	return err
}

// provideHostKey creates the host key as soon as all servers support it.
func (s *Server) provideHostKey(ctx context.Context) error {
	supported := func(st *cluster.State) (bool, error) { return st.Supports(cluster.LevelDelivery), nil }
	wait.Loop(ctx, func() error {
		if s.Until(ctx, supported) == nil {
			if err := s.EnsureHostKey(ctx); err != nil {
				return err
			}
		}
		<-ctx.Done()
		return nil
	}, func(err error) { s.Log.Warn("cannot create the SSH host key; retrying", "err", err) })
	return nil
}

func (s *Server) signer() (ssh.Signer, error) {
	key := s.Store.State().HostKey()
	if key == nil {
		return nil, errors.New("the cluster has no host key yet")
	}
	seed, err := s.Sealer.Open(key.Seed, hostKeyPurpose)
	if err != nil {
		return nil, err
	}
	return ssh.NewSignerFromKey(ed25519.NewKeyFromSeed(seed))
}

// Access returns the host key, and the SSH addresses of the servers that respond.
func (s *Server) Access(ctx context.Context) (*api.SSHAccess, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	out := &api.SSHAccess{}
	if key := st.HostKey(); key != nil {
		public, _, _, _, err := ssh.ParseAuthorizedKey([]byte(key.PublicKey))
		if err != nil {
			return nil, fmt.Errorf("read the SSH host key: %w", err)
		}
		out.HostKey, out.Fingerprint = key.PublicKey, ssh.FingerprintSHA256(public)
	}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, id := range append(s.OtherServers(), s.Self) {
		asking.Go(func() {
			address, err := s.addressOf(ctx, id)
			if err != nil {
				return // the server is down, or too old for SSH
			}
			server := api.SSHServer{Name: string(id), Address: address}
			if n, err := st.Node(id); err == nil {
				server.Name = n.Name
			}
			mu.Lock()
			defer mu.Unlock()
			out.Servers = append(out.Servers, server)
		})
	}
	asking.Wait()
	slices.SortFunc(out.Servers, func(a, b api.SSHServer) int { return cluster.CompareNames(a.Name, b.Name) })
	return out, nil
}

func (s *Server) addressOf(ctx context.Context, id cluster.NodeID) (address string, err error) {
	if id == s.Self {
		return s.ownAddress(), nil
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	resp, err := s.config.Peers.Request(ctx, id, http.MethodGet, addressPath, nil)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	err = json.NewDecoder(io.LimitReader(resp.Body, 1<<10)).Decode(&address)
	return address, err
}

func (s *Server) serveAddress(w http.ResponseWriter, _ *http.Request) {
	_ = json.NewEncoder(w).Encode(s.ownAddress()) // fails only if the caller has left
}

// ownAddress returns the listener's address as clients reach it, or "" if there is no listener.
func (s *Server) ownAddress() string {
	if s.config.Listener == nil {
		return ""
	}
	bound := s.config.Listener.Addr().String()
	if ap, err := netip.ParseAddrPort(bound); err != nil || !ap.Addr().IsUnspecified() {
		return bound
	}
	_, port, _ := net.SplitHostPort(bound)       // parsed above
	host, _, _ := net.SplitHostPort(s.Address()) // made by net.JoinHostPort
	return net.JoinHostPort(host, port)
}
