package server

import (
	"context"
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/setting"
)

// renewCheck is how often the clock is compared with the certificate's lifetime. A timer would stand still while the host
// sleeps, and one that slept for a month would return with a certificate that no host accepts.
const renewCheck = time.Minute

// renew replaces this host's certificate at two thirds of its life, and when it lacks a floating address. Open
// connections stay.
func (s *Server) renew(ctx context.Context) error {
	for ctx.Err() == nil {
		floating := setting.Floating(s.Store.State())
		s.renewIfDue(floating)
		waiting, cancel := context.WithTimeout(ctx, renewCheck)
		_ = s.Until(waiting, func(st *cluster.State) (bool, error) { return setting.Floating(st) != floating, nil })
		cancel()
	}
	return nil
}

func (s *Server) renewIfDue(floating string) {
	wanted := sans{ips: slices.Clone(s.sans.ips), names: s.sans.names}
	for _, ip := range setting.IPs(floating) {
		wanted.ips = append(wanted.ips, ip.AsSlice())
	}
	if n := s.node.Load(); n.NeedsRenewal(time.Now()) || !wanted.in(n) {
		if fresh, err := s.trust.issueNode(s.layout, n.ID, wanted, time.Now()); err != nil {
			s.Log.Error("certificate was not renewed", "err", err)
		} else {
			s.node.Store(fresh)
			s.Log.Info("certificate renewed", "until", fresh.NotAfter())
		}
	}
}
