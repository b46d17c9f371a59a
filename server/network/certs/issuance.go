package certs

import (
	"context"
	"encoding/json"
	"net/netip"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/internal/issuance"
	"paas/server/control"
	"paas/store/command"
)

const (
	// pendingCheckTimeout limits the DNS check of a domain that still needs a certificate, and quickCheckTimeout all
	// other checks. Some firewalls drop the probes without a response.
	pendingCheckTimeout = 4 * time.Second
	quickCheckTimeout   = time.Second
	// maxChecked limits the domains of one list that are checked. The checks run concurrently.
	maxChecked = 50
)

// describe fills in each domain's DNS status, current certificate and next order time.
func (s *domainService) describe(ctx context.Context, st *cluster.State, list []api.DomainInfo) {
	patient, cancel := context.WithTimeout(ctx, pendingCheckTimeout)
	defer cancel()
	brief, cancel := context.WithTimeout(ctx, quickCheckTimeout)
	defer cancel()
	asker, routers, entries := s.cfg.Asker, routerAddresses(st), entryAddresses(st)
	asker.Cluster, asker.Resolver = st.Settings().ID, s.ACME().Resolver
	var wg sync.WaitGroup
	for i := range list {
		d := &list[i]
		s.fillCertificate(st, d, time.Now())
		if i >= maxChecked {
			continue
		}
		if d.Expires.IsZero() {
			wg.Go(func() { s.fillFromRouter(brief, d, routers) })
		}
		if d.Host.Private() || d.Host.Wildcard() {
			continue
		}
		wait := brief
		if d.Pending {
			wait = patient
		}
		wg.Go(func() {
			found := asker.Probe(wait, string(d.Host))
			d.DNS, d.Address = dnsVerdict(found)
			if d.DNS != api.DNSHere && (d.DNS != api.DNSUnclear || d.Address == "") {
				d.Record = issuance.Records(entries)
			}
			if d.Pending && d.Missing == "" {
				d.Missing = found.Explain(string(d.Host), entries)
			}
		})
	}
	wg.Wait()
}

func dnsVerdict(f issuance.Finding) (api.DNSVerdict, string) {
	address := ""
	if f.Address.IsValid() {
		address = f.Address.String()
	}
	switch f.Verdict {
	case issuance.Here:
		return api.DNSHere, ""
	case issuance.Elsewhere:
		return api.DNSElsewhere, address
	case issuance.Unresolved:
		return api.DNSNowhere, ""
	}
	return api.DNSUnclear, address
}

// orderDelay returns why and until when routers postpone ordering host's certificate, or "" if they may order now.
func (s *domainService) orderDelay(st *cluster.State, authority, host string, now time.Time) (string, time.Time) {
	if h := s.hostOrders(st, authority, host); h.Until.After(now) && h.Problem != "" {
		return h.Problem, h.Until
	}
	domain := issuance.Registered(host)
	var d issuance.DomainOrders
	s.loadJSON(st, issuance.DomainKey(authority, domain), &d)
	limits := issuance.LimitsOf(s.ACME().Directory)
	if next := d.Next(limits, now); next.After(now) {
		return d.Explain(limits, domain, now), next
	}
	return "", time.Time{}
}

func (m *Manager) hostOrders(st *cluster.State, authority, host string) (h issuance.HostOrders) {
	m.loadJSON(st, issuance.HostKey(authority, host), &h)
	return h.AsOf(time.Now())
}

// loadJSON decodes a file of the certificate storage. It leaves into unchanged if the file is missing or unreadable.
func (m *Manager) loadJSON(st *cluster.State, key string, into any) {
	f, ok := st.File(key)
	if !ok {
		return
	}
	b, err := m.Sealer.Open(f.Value, filePurpose(key))
	if err == nil {
		err = json.Unmarshal(b, into)
	}
	if err != nil {
		m.Log.Warn("certificate orders not read", "key", key, "err", err)
	}
}

// storeJSON encodes and encrypts value as a file of the certificate storage.
func (m *Manager) storeJSON(ctx context.Context, key string, value any) error {
	b, err := json.Marshal(value)
	if err != nil {
		return err
	}
	sealed, err := m.Sealer.Seal(b, filePurpose(key))
	if err != nil {
		return err
	}
	_, err = m.Store.Propose(ctx, command.PutFile{By: control.Platform(), Key: key, Value: sealed})
	return err
}

// entryAddresses returns the addresses that domains must point to.
func entryAddresses(st *cluster.State) []netip.Addr {
	all := setting.IPs(setting.Floating(st))
	if all != nil {
		return all
	}
	for n := range st.Nodes() {
		if n.Router {
			all = append(all, n.VisitorIPs()...)
		}
	}
	if all == nil { // they advertise loopback
		return routerAddresses(st)
	}
	return all
}

// routerAddresses returns the addresses that routers advertise.
func routerAddresses(st *cluster.State) []netip.Addr {
	var out []netip.Addr
	for n := range st.Nodes() {
		if at, err := netip.ParseAddrPort(n.Address); err == nil && n.Router {
			out = append(out, at.Addr().Unmap())
		}
	}
	return out
}
