package entry

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/setting"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/network/dnsprovider"
	"paas/store/command"
)

const (
	// recheckInterval is how often a name is read although nothing has changed, to find what others did to its records.
	// Those reads are recheckGap apart, so that they leave the provider's quota to a failover.
	recheckInterval = 10 * time.Minute
	recheckGap      = 15 * time.Second
	// A name is tried again after firstRetry, and then less often, up to recheckInterval.
	firstRetry = 2 * time.Second
	// settleTime lets a burst of changes end.
	settleTime = 500 * time.Millisecond
	// visitTime limits the work on one name.
	visitTime = 3 * time.Minute
)

// visit is the leader's knowledge of one name.
type visit struct {
	zone     string // "" if it is unknown, or not in the account
	at       time.Time
	targets  string // their key at that time
	failures int
	// adopted, own and problem are as in the plan. own lacks the addresses that were removed.
	adopted bool
	own     []netip.Addr
	problem string
}

// due returns when the name needs the next visit, and whether that is only a routine check.
func (v visit) due(t targets) (at time.Time, routine bool) {
	switch {
	case v.at.IsZero():
		return v.at, false
	case v.failures > 0:
		return v.at.Add(wait.Delay(firstRetry, recheckInterval, v.failures)), false
	case v.adopted && v.targets != t.key():
		return v.at, false
	}
	return v.at.Add(recheckInterval), true
}

// recordKeeper maintains the records in one account. It is not safe for concurrent use.
type recordKeeper struct {
	*Manager
	account     *cluster.DNSAccount
	limiter     dnsprovider.Limiter
	visits      map[cluster.Hostname]visit
	recheckedAt time.Time
}

// keepRecords maintains the DNS records until ctx ends. It runs on the leader.
func (m *Manager) keepRecords(ctx context.Context) error {
	defer m.visits.Store(nil)
	k := &recordKeeper{Manager: m}
	for ctx.Err() == nil {
		st := m.Store.State()
		if !setting.KeepsDNS(st) || st.DNSAccount() == nil {
			m.visits.Store(nil)
			k.account = nil
			_ = m.Until(ctx, func(st *cluster.State) (bool, error) { return setting.KeepsDNS(st) && st.DNSAccount() != nil, nil })
			continue
		}
		if k.account != st.DNSAccount() {
			k.account, k.visits = st.DNSAccount(), map[cluster.Hostname]visit{}
		}
		if delay := k.pass(ctx, st); delay > 0 {
			_ = m.AwaitChange(ctx, st, delay) // the loop sees the end of ctx
			_ = wait.Sleep(ctx, settleTime)
		}
	}
	return nil
}

// pass visits the most important name that is due. If there is none, it returns the time until the next.
func (k *recordKeeper) pass(ctx context.Context, st *cluster.State) time.Duration {
	now, names := time.Now(), namesOf(st)
	t, next := targetsOf(st, now)
	var routine *name
	for _, n := range names {
		at, isRoutine := k.visits[n.host].due(t)
		if earliest := k.recheckedAt.Add(recheckGap); isRoutine && at.Before(earliest) {
			at = earliest
		}
		switch {
		case at.After(now):
			if next.IsZero() || at.Before(next) {
				next = at
			}
		case !isRoutine:
			k.visit(ctx, n)
			return 0
		case routine == nil || k.visits[n.host].at.Before(k.visits[routine.host].at):
			routine = &n
		}
	}
	if routine != nil {
		k.recheckedAt = now
		k.visit(ctx, *routine)
		return 0
	}
	k.forget(ctx, st, names)
	if next.IsZero() {
		return recheckInterval
	}
	return next.Sub(now)
}

func (k *recordKeeper) visit(ctx context.Context, n name) {
	limited, cancel := context.WithTimeout(ctx, visitTime)
	defer cancel()
	v := k.visits[n.host]
	if err := k.update(limited, n, &v); err == nil {
		v.failures = 0
	} else {
		v.failures++
		if ctx.Err() == nil {
			v.zone, v.problem = "", format.Excerpt(err.Error(), 300)
			k.Log.Warn("DNS records not updated; will retry", "host", string(n.host), "err", err)
		}
	}
	v.at = time.Now()
	k.visits[n.host] = v
	k.Manager.visits.Store(new(maps.Clone(k.visits)))
}

// update brings the records of a name in line with the newest state, and notes the result in v.
func (k *recordKeeper) update(ctx context.Context, n name, v *visit) error {
	account, err := k.config.OpenDNS(k.account, &k.limiter)
	if err == nil && v.zone == "" {
		v.zone, err = account.Zone(ctx, strings.TrimPrefix(string(n.host), "*."))
	}
	if errors.Is(err, dnsprovider.ErrNoZone) && !n.base {
		*v = visit{}
		return nil
	}
	if err != nil {
		return err
	}
	found, err := account.Host(ctx, v.zone, string(n.host))
	if err != nil {
		return fmt.Errorf("read its records: %w", err)
	}
	st, err := k.Store.Read(ctx) // a leader that was cut off must not act on its old state
	if err != nil {
		return err
	}
	t, _ := targetsOf(st, time.Now())
	p := planFor(n, found, t)
	v.targets, v.adopted, v.own, v.problem = t.key(), p.adopted, p.own, p.problem
	adopted := st.Settings().AdoptedNames
	if n.unproven && p.adopted {
		adopted = append(slices.Clone(adopted), n.host)
	}
	if err := k.publish(ctx, st, slices.Concat(publishedIn(st), p.own), adopted); err != nil {
		return err
	}
	if err := k.apply(ctx, account, v.zone, n.host, p); err != nil {
		return err
	}
	v.own = without(p.own, p.remove)
	return nil
}

func (k *recordKeeper) apply(ctx context.Context, account dnsprovider.Account, zone string, host cluster.Hostname, p plan) error {
	var done []string
	defer func() {
		if done != nil {
			k.Audit(ctx, "dns.changed", "", "", "the DNS records of %s were changed: %s", host, strings.Join(done, ", "))
		}
	}()
	for _, ip := range p.add {
		if _, err := account.Add(ctx, zone, dnsprovider.Record{Name: string(host), Value: ip.String(), Proxied: p.proxied}); err != nil {
			return fmt.Errorf("add %s: %w", ip, err)
		}
		done = append(done, "added "+ip.String())
	}
	for _, ip := range p.remove {
		if err := account.Remove(ctx, zone, dnsprovider.Record{Name: string(host), Value: ip.String()}); err != nil {
			return fmt.Errorf("remove %s: %w", ip, err)
		}
		done = append(done, "removed "+ip.String())
	}
	return nil
}

// forget drops the names that the cluster no longer has, and the published addresses that no record has any more. Another
// customer of the provider may get such an address.
func (k *recordKeeper) forget(ctx context.Context, st *cluster.State, names []name) {
	current, certain := make(map[cluster.Hostname]visit, len(names)), true
	var used []netip.Addr
	for _, n := range names {
		v := k.visits[n.host]
		current[n.host], used, certain = v, append(used, v.own...), certain && v.failures == 0
	}
	if len(current) != len(k.visits) {
		k.visits = current
		k.Manager.visits.Store(new(maps.Clone(current)))
	}
	if !certain {
		return
	}
	adopted := slices.DeleteFunc(slices.Clone(st.Settings().AdoptedNames), func(h cluster.Hostname) bool { return !current[h].adopted })
	if err := k.publish(ctx, st, used, adopted); err != nil && ctx.Err() == nil {
		k.Log.Warn("published addresses not updated; will retry", "err", err)
	}
}

func publishedIn(st *cluster.State) []netip.Addr {
	return setting.IPs(strings.Join(st.Settings().PublishedIPs, ","))
}

// publish stores the addresses whose records paas may remove, and the custom domains that it has adopted.
func (k *recordKeeper) publish(ctx context.Context, st *cluster.State, ips []netip.Addr, adopted []cluster.Hostname) error {
	if ips = sorted(ips); slices.Equal(ips, sorted(publishedIn(st))) && slices.Equal(adopted, st.Settings().AdoptedNames) {
		return nil
	}
	_, err := k.Store.Propose(ctx, command.NoteDNSRecords{By: control.Platform(), IPs: texts(ips), Names: adopted})
	return err
}

func texts(ips []netip.Addr) (all []string) {
	for _, ip := range ips {
		all = append(all, ip.String())
	}
	return all
}
