package buildpool

import (
	"context"
	"errors"
	"fmt"
	"time"

	"paas/builder"
	"paas/builder/worker"
	"paas/cluster"
)

// orderFor returns what a node gets to know. An agent gets placeholders for the passwords of registries, and asks for
// those that the build turns out to need.
func (r *run) orderFor(node cluster.NodeID) worker.Order {
	req := r.requestFor(node)
	req.Before, req.Archs = cluster.Image{}, nil // both are handled on this server
	if n, _ := r.Store.State().Node(node); node != r.Self && (n == nil || !n.Server) {
		req.Network, req.Logins = r.config.Network, nil
		for _, l := range r.request.Logins {
			req.Logins = append(req.Logins, r.placeholder(l))
		}
	}
	return worker.Order{Request: req, Limits: r.config.Limits()}
}

// placeholder differs for each password, because a node records which login has pulled a private image.
func (r *run) placeholder(l builder.Login) builder.Login {
	mac := r.Sealer.NewMAC()
	_, _ = fmt.Fprintf(mac, "registry login %q %q %q", l.Registry, l.Username, l.Password.Reveal()) // hashes never fail
	l.Password = cluster.Redacted(fmt.Sprintf("%x", mac.Sum(nil)))
	return l
}

func (r *run) answer(ctx context.Context, q worker.Question) (builder.Login, error) {
	if q.Login == nil {
		return builder.Login{}, r.request.CheckRegistry(ctx, q.Repository)
	}
	for _, l := range r.request.Logins {
		if *q.Login == l || *q.Login == r.placeholder(l) {
			return r.request.ExchangeLogin(ctx, l)
		}
	}
	return builder.Login{}, errors.New("the app has no such registry login")
}

// idOf returns the name of a build on its node. It covers the inputs, so that a new leader never takes the result of
// another source or of other variables. It omits what two leaders may choose differently for the same request.
func (r *run) idOf(order worker.Order, source worker.Archive) (string, error) {
	req := order.Request
	renews, tests := !req.Renew.IsZero(), req.Test != nil
	req.Renew, req.Test, req.Network = time.Time{}, nil, ""
	data, err := worker.Encode([]any{"build", req, renews, tests, r.arch, source.Digest})
	mac := r.Sealer.NewMAC()
	mac.Write(data)
	return fmt.Sprintf("%s-%x", r.job.ID, mac.Sum(nil)[:16]), err
}
