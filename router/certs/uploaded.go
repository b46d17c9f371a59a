package certs

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"paas/cluster"
	"paas/wait"
)

const (
	// uploadedKey is the key under which servers offer the certificates that operators uploaded, and
	// where a router keeps them: chain and key in one PEM text.
	uploadedKey = "uploaded/"
	// uploadWait limits how long a handshake waits for one that was just uploaded.
	uploadWait = 3 * time.Second
)

// uploads are the uploaded certificates that routes name. An ID stands for one chain for
// ever, so what was loaded once is never loaded again.
type uploads struct {
	local  *localStorage
	remote Remote
	log    *slog.Logger

	mu   sync.Mutex
	byID map[cluster.CertificateID]*uploaded
}

type uploaded struct {
	ready  chan struct{} // closed when cert is there
	cert   *tls.Certificate
	cancel context.CancelFunc // nil until the first load
}

func newUploads(local *localStorage, remote Remote, log *slog.Logger) *uploads {
	return &uploads{local: local, remote: remote, log: log, byID: map[cluster.CertificateID]*uploaded{}}
}

// reconcile drops what no route names any more, and loads what is missing in wg.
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

func (u *uploads) entryLocked(id cluster.CertificateID) *uploaded {
	x := u.byID[id]
	if x == nil {
		x = &uploaded{ready: make(chan struct{})}
		u.byID[id] = x
	}
	return x
}

// load takes a certificate from disk, else from the servers, as often as it takes.
func (u *uploads) load(ctx context.Context, id cluster.CertificateID, x *uploaded) {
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
		u.log.Warn("uploaded certificate not kept", "err", err)
	}
	return &cert, nil
}

// get returns an uploaded certificate, waiting a moment for a new one; nil if it does not
// come. The host is served with one of the edge CA then.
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
