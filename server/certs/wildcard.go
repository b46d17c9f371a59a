package certs

import (
	"context"
	"errors"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"paas/cluster"
	"paas/identity"
	"paas/issuance"
	"paas/server/control"
	"paas/store/command"
)

const (
	// orderTime bounds one order of the wildcard certificate; records take minutes to be seen.
	orderTime = 10 * time.Minute
	// idleLook is the longest time between two looks at the wildcard certificate.
	idleLook = time.Hour
	// renewalTime bounds the question when to renew.
	renewalTime = 30 * time.Second
)

// wildcards orders one certificate for all names directly under the apps' domain, and renews it.
// Routers serve it as they serve uploaded ones.
type wildcards struct {
	*Manager
	// window is the time in which the authority wants the certificate called of renewed.
	window acme.RenewalInfo
	of     cluster.CertificateID
	again  time.Time // when it is asked again
}

// Run looks at the certificate until ctx ends.
func (w *wildcards) Run(ctx context.Context) error {
	for {
		st := w.Store.State()
		if err := w.look(ctx, st, time.Now()); err != nil && ctx.Err() == nil {
			w.Log.Warn("wildcard certificate not ordered", "host", string(wildcardOf(st)), "err", err)
		}
		wait := idleLook
		if due := w.wildcardDue(w.Store.State(), w.window.SelectedTime); !due.IsZero() {
			wait = min(wait, max(time.Until(due), time.Second))
		}
		if err := w.AwaitChange(ctx, st, wait); err != nil {
			return nil
		}
	}
}

// wildcardDue returns when the wildcard certificate is ordered next; zero if it never is: there is no
// account, or an operator uploaded one. selected is the time that the authority wants for the renewal;
// zero if it is not known.
func (c *Manager) wildcardDue(st *cluster.State, selected time.Time) time.Time {
	host := wildcardOf(st)
	old := st.Coverage()[host]
	if st.DNSAccount() == nil || host == "" || c.cfg.ACME.Directory == "" || old != nil && !old.Ordered {
		return time.Time{}
	}
	due := c.hostOrders(st, issuance.Authority(c.cfg.ACME.Directory), string(host)).Until
	if old != nil {
		renewal := lateRenewal(old.NotBefore, old.NotAfter)
		if !selected.IsZero() && selected.Before(renewal) {
			renewal = selected
		}
		if renewal.After(due) {
			due = renewal
		}
	}
	if due.IsZero() {
		due = st.DNSAccount().CreatedAt
	}
	return due
}

// lateRenewal is the latest time at which a certificate is renewed: a third of its life is left.
func lateRenewal(notBefore, notAfter time.Time) time.Time {
	return notAfter.Add(-notAfter.Sub(notBefore) / 3)
}

// look orders the certificate if that is due, and drops one that has ended. Without an account, routers
// get one for each name before that: see cluster.Route.Ends.
func (w *wildcards) look(ctx context.Context, st *cluster.State, now time.Time) error {
	host := wildcardOf(st)
	if old := st.Coverage()[host]; old != nil && old.Ordered && now.After(old.NotAfter) {
		_, err := w.Store.Propose(ctx, command.RemoveCertificate{By: control.Platform(), ID: old.ID})
		return err
	}
	w.ask(ctx, st.Coverage()[host], now)
	if due := w.wildcardDue(st, w.window.SelectedTime); due.IsZero() || due.After(now) {
		return nil
	}
	key := issuance.HostKey(issuance.Authority(w.cfg.ACME.Directory), string(host))
	past := w.hostOrders(st, issuance.Authority(w.cfg.ACME.Directory), string(host))
	orders := past.Begin(issuance.LimitsOf(w.cfg.ACME.Directory), now)
	if err := w.keep(ctx, key, orders); err != nil { // a server that dies meanwhile has used it up
		return err
	}
	bounded, cancel := context.WithTimeout(ctx, orderTime)
	defer cancel()
	err := w.order(bounded, st, host)
	after, cancel := control.CleanupContext(ctx)
	defer cancel()
	if err == nil {
		w.Log.Info("wildcard certificate ordered", "host", string(host))
		_, err = w.Store.Propose(after, command.DeleteFile{By: control.Platform(), Key: key})
		return err
	}
	var counted *unproven
	if !errors.As(err, &counted) {
		orders = past.Refuse(time.Now())
	}
	orders.Problem = err.Error()
	return errors.Join(err, w.keep(after, key, orders))
}

// ask has the authority say when it wants the certificate renewed, as often as it wishes. Without an
// answer it is renewed when a third of its life is left.
func (w *wildcards) ask(ctx context.Context, c *cluster.Certificate, now time.Time) {
	if c == nil || !c.Ordered {
		return
	}
	if w.of != c.ID {
		w.window, w.of, w.again = acme.RenewalInfo{}, c.ID, time.Time{}
	}
	if now.Before(w.again) {
		return
	}
	w.again = now.Add(idleLook)
	leaf, err := identity.ParseCertificate([]byte(c.Chain))
	if err != nil {
		return // it was read when it was kept
	}
	ctx, cancel := context.WithTimeout(ctx, renewalTime)
	defer cancel()
	window, err := renewalInfo(ctx, w.cfg.ACME, leaf)
	if err != nil {
		w.Log.Debug("authority does not say when to renew", "host", string(c.Names[0]), "err", err)
		return
	}
	if window.SameWindow(w.window) {
		window.SelectedTime = w.window.SelectedTime // it was drawn by lot
	}
	w.window = window
	if window.RetryAfter != nil && window.RetryAfter.After(w.again) {
		w.again = *window.RetryAfter
	}
}

// order gets a certificate for host and has routers serve it.
func (w *wildcards) order(ctx context.Context, st *cluster.State, host cluster.Hostname) error {
	a := st.DNSAccount()
	account, err := w.zoneAccount(a)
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
	chain, err := orderByDNS(ctx, w.cfg.ACME, &proof{account: account, resolver: w.cfg.ACME.Resolver, log: w.Log}, mine, key, string(host))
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
