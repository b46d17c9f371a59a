package certs

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

const (
	// uploadedKey is the key prefix of uploaded certificates, on servers and on disk. Each value is one PEM text with
	// the chain and the key.
	uploadedKey = "uploaded/"
	// uploadWait limits how long a handshake waits for a certificate that was just uploaded.
	uploadWait = 3 * time.Second
)

// uploads holds the uploaded certificates that routes refer to. An ID never changes its chain, so each is loaded once.
type uploads struct {
	local  *localStorage
	remote Remote
	log    *slog.Logger

	mu   sync.Mutex
	byID map[cluster.CertificateID]*upload
}

type upload struct {
	ready  chan struct{} // closed when cert is set
	cert   *tls.Certificate
	cancel context.CancelFunc // nil until the first load
}

func newUploads(local *localStorage, remote Remote, log *slog.Logger) *uploads {
	return &uploads{local: local, remote: remote, log: log, byID: map[cluster.CertificateID]*upload{}}
}

// reconcile drops the certificates that no route refers to, and loads missing ones in goroutines of wg.
func (u *uploads) reconcile(ctx context.Context, t *cluster.RouteTable, wg *sync.WaitGroup) {
	u.mu.Lock()
	defer u.mu.Unlock()
	wanted := map[cluster.CertificateID]bool{}
	for _, rt := range t.Routes {
		if rt.Certificate != "" {
			wanted[rt.Certificate] = true
		}
	}
	for id, x := range u.byID {
		if wanted[id] {
			continue
		}
		if x.cancel != nil {
			x.cancel()
		}
		delete(u.byID, id)
		if err := u.local.Delete(ctx, uploadedKey+string(id)); err != nil {
			u.log.Warn("uploaded certificate not deleted", "certificate", id, "err", err)
		}
	}
	for id := range wanted {
		x := u.entryLocked(id)
		if x.cancel == nil {
			var own context.Context
			own, x.cancel = context.WithCancel(ctx)
			wg.Go(func() { u.load(own, id, x) })
		}
	}
}

func (u *uploads) entryLocked(id cluster.CertificateID) *upload {
	x := u.byID[id]
	if x == nil {
		x = &upload{ready: make(chan struct{})}
		u.byID[id] = x
	}
	return x
}

// load reads a certificate from disk or from the servers, retrying until ctx ends.
func (u *uploads) load(ctx context.Context, id cluster.CertificateID, x *upload) {
	for retry := (retry{kind: kindEdge}); ctx.Err() == nil; {
		cert, err := u.read(ctx, uploadedKey+string(id))
		if err == nil {
			x.cert = cert
			close(x.ready)
			return
		}
		delay, level := retry.next(err)
		u.log.Log(ctx, level, "uploaded certificate not loaded", "certificate", id, "err", err)
		_ = wait.Sleep(ctx, delay)
	}
}

func (u *uploads) read(ctx context.Context, key string) (*tls.Certificate, error) {
	if text, err := u.local.Load(ctx, key); err == nil {
		if cert, err := tls.X509KeyPair(text, text); err == nil {
			return &cert, nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	text, _, err := u.remote.LoadFile(ctx, key)
	if err != nil {
		return nil, err
	}
	cert, err := tls.X509KeyPair(text, text)
	if err != nil {
		return nil, fmt.Errorf("read uploaded certificate: %w", err)
	}
	if err := u.local.Store(ctx, key, text); err != nil {
		u.log.Warn("uploaded certificate not saved", "err", err)
	}
	return &cert, nil
}

// get returns an uploaded certificate, waiting up to uploadWait. If it returns nil, the edge CA's certificate is
// served.
func (u *uploads) get(ctx context.Context, id cluster.CertificateID) *tls.Certificate {
	u.mu.Lock()
	x := u.entryLocked(id)
	u.mu.Unlock()
	limit := time.NewTimer(uploadWait)
	defer limit.Stop()
	select {
	case <-x.ready:
		return x.cert
	case <-limit.C:
	case <-ctx.Done():
	}
	return nil
}
