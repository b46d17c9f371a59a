package certs

import (
	"context"
	"errors"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"paas/cluster"
	"paas/identity"
	"paas/internal/issuance"
	"paas/server/control"
	"paas/store/command"
)

const (
	// orderTimeout limits one order of the wildcard certificate. DNS records take minutes to propagate.
	orderTimeout = 10 * time.Minute
	// maxCheckInterval is the longest interval between two checks of the wildcard certificate.
	maxCheckInterval = time.Hour
	// renewalInfoTimeout limits a request for the CA's renewal window.
	renewalInfoTimeout = 30 * time.Second
)

// wildcardRenewer orders and renews one certificate for all names directly under the apps' domain. Routers serve it
// like an uploaded certificate.
type wildcardRenewer struct {
	*Manager
	// window is the CA's suggested renewal window for the certificate certID.
	window    acme.RenewalInfo
	certID    cluster.CertificateID
	refreshAt time.Time // when to fetch the window again
}

// Run keeps the wildcard certificate current until ctx is done.
func (w *wildcardRenewer) Run(ctx context.Context) error {
	for {
		st := w.Store.State()
		if err := w.reconcile(ctx, st, time.Now()); err != nil && ctx.Err() == nil {
			w.Log.Warn("wildcard certificate not ordered", "host", string(wildcardOf(st)), "err", err)
		}
		wait := maxCheckInterval
		if due := w.wildcardDue(w.Store.State(), w.window.SelectedTime); !due.IsZero() {
			wait = min(wait, max(time.Until(due), time.Second))
		}
		if err := w.AwaitChange(ctx, st, wait); err != nil {
			return nil
		}
	}
}

// wildcardDue returns the time of the next order. It is zero if no order is planned, because there is no DNS account or
// an operator uploaded a certificate. selected is the renewal time from the CA's window, or zero if unknown.
func (m *Manager) wildcardDue(st *cluster.State, selected time.Time) time.Time {
	host := wildcardOf(st)
	old := st.Coverage()[host]
	if st.DNSAccount() == nil || host == "" || m.ACME().Directory == "" || old != nil && !old.Ordered {
		return time.Time{}
	}
	due := m.hostOrders(st, issuance.Authority(m.ACME().Directory), string(host)).Until
	if old != nil {
		renewal := lateRenewal(old.NotBefore, old.NotAfter)
		if !selected.IsZero() && selected.Before(renewal) {
			renewal = selected
		}
		due = cluster.Later(due, renewal)
	}
	if due.IsZero() {
		if due = st.DNSAccount().CreatedAt; time.Until(due) > 0 { // the clock was ahead
			due = time.Now().Add(-time.Minute)
		}
	}
	return due
}

// lateRenewal returns the latest renewal time of a certificate, when a third of its lifetime is left.
func lateRenewal(notBefore, notAfter time.Time) time.Time {
	return notAfter.Add(-notAfter.Sub(notBefore) / 3)
}

// reconcile orders the certificate when it is due, and removes it when it has expired. Without a DNS account, routers
// order a certificate for each name before the expiry; see cluster.Route.Ends.
func (w *wildcardRenewer) reconcile(ctx context.Context, st *cluster.State, now time.Time) error {
	host := wildcardOf(st)
	for old := range st.Certificates() { // including those of earlier base domains
		if old.Ordered && now.After(old.NotAfter) {
			_, err := w.Store.Propose(ctx, command.RemoveCertificate{By: control.Platform(), ID: old.ID})
			return err
		}
	}
	w.refreshWindow(ctx, st.Coverage()[host], now)
	if due := w.wildcardDue(st, w.window.SelectedTime); due.IsZero() || due.After(now) {
		return nil
	}
	key := issuance.HostKey(issuance.Authority(w.ACME().Directory), string(host))
	past := w.hostOrders(st, issuance.Authority(w.ACME().Directory), string(host))
	orders := past.Begin(issuance.LimitsOf(w.ACME().Directory), now)
	if err := w.storeJSON(ctx, key, orders); err != nil { // the attempt counts even if this server crashes
		return err
	}
	bounded, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	err := w.order(bounded, st, host)
	after, cancel := control.CleanupContext(ctx)
	defer cancel()
	if err == nil {
		w.Log.Info("wildcard certificate ordered", "host", string(host))
		_, err = w.Store.Propose(after, command.DeleteFile{By: control.Platform(), Key: key})
		return err
	}
	if _, ok := errors.AsType[*validationError](err); !ok {
		orders = past.Refuse(time.Now())
	}
	orders.Problem = err.Error()
	return errors.Join(err, w.storeJSON(after, key, orders))
}

// refreshWindow fetches the CA's renewal window, no more often than the CA allows. Without a window, the certificate is
// renewed with a third of its lifetime left.
func (w *wildcardRenewer) refreshWindow(ctx context.Context, c *cluster.Certificate, now time.Time) {
	if c == nil || !c.Ordered {
		return
	}
	if w.certID != c.ID {
		w.window, w.certID, w.refreshAt = acme.RenewalInfo{}, c.ID, time.Time{}
	}
	if now.Before(w.refreshAt) {
		return
	}
	w.refreshAt = now.Add(maxCheckInterval)
	leaf, err := identity.ParseCertificate([]byte(c.Chain))
	if err != nil {
		return // the chain was validated when it was stored
	}
	ctx, cancel := context.WithTimeout(ctx, renewalInfoTimeout)
	defer cancel()
	window, err := renewalInfo(ctx, w.ACME(), leaf)
	if err != nil {
		w.Log.Debug("CA provided no renewal window", "host", string(c.Names[0]), "err", err)
		return
	}
	if window.SameWindow(w.window) {
		window.SelectedTime = w.window.SelectedTime // keep the random choice stable
	}
	w.window = window
	if window.RetryAfter != nil && window.RetryAfter.After(w.refreshAt) {
		w.refreshAt = *window.RetryAfter
	}
}

// order obtains a certificate for host and stores it for the routers.
func (w *wildcardRenewer) order(ctx context.Context, st *cluster.State, host cluster.Hostname) error {
	a := st.DNSAccount()
	account, err := w.OpenDNS(a, nil)
	if err != nil {
		return err
	}
	text, err := w.Sealer.Open(a.OrderKey, orderKeyPurpose)
	if err != nil {
		return err
	}
	mine, err := identity.ParseKey(text)
	if err != nil {
		return err
	}
	keyPEM, err := identity.NewKeyPEM()
	if err != nil {
		return err
	}
	key, err := identity.ParseKey(keyPEM)
	if err != nil {
		return err
	}
	solver := &dnsSolver{account: account, resolver: w.ACME().Resolver, log: w.Log}
	chain, err := orderByDNS(ctx, w.ACME(), solver, mine, key, string(host))
	if err != nil {
		return err
	}
	up, err := identity.ParseUpload(time.Now(), chain, keyPEM)
	if err != nil {
		return err
	}
	up.Ordered = true
	if up.Key, err = w.Sealer.Seal(up.KeyPEM, CertificatePurpose(up.ID)); err != nil {
		return err
	}
	_, err = w.Store.Propose(ctx, command.PutCertificate{By: control.Platform(), Certificate: up.Certificate})
	return err
}
