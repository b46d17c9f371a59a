package routing

import (
	"time"

	"paas/cli/display"
	"paas/cluster"
)

// CertFacts is one certificate, as it lies on disk or is shown to callers.
type CertFacts struct {
	Of                  string // "the API at 127.0.0.1:7443", "shop.example.com"
	NotBefore, NotAfter time.Time
	Err                 error  // why there is none
	Do                  string // what renews it, or says why it is not renewed
}

const RenewsUploaded = "upload the next one: paas certs add cert.pem key.pem"

// JudgeCertificate warns when half of the time that a renewal has is over:
// certificates are renewed at two thirds of their life.
func JudgeCertificate(c CertFacts, now time.Time) display.Finding {
	bad := func(why, do string, args ...any) display.Finding {
		return display.Broken("certificates", cluster.Errorf(cluster.KindUnavailable, "certificate", "the certificate of %s is not good", c.Of).Because(why, args...).WithHint(do))
	}
	day := func(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
	left, life := c.NotAfter.Sub(now), c.NotAfter.Sub(c.NotBefore)
	switch {
	case c.Err != nil:
		return bad("%v", c.Do, display.Innermost(c.Err))
	case now.Before(c.NotBefore):
		return bad("it begins at %s, and this clock says %s", "set the clock: sudo timedatectl set-ntp true", day(c.NotBefore), day(now))
	case left <= 0:
		return bad("it expired at %s", "is this clock right? date -u\n"+c.Do, day(c.NotAfter))
	case left < min(life/6, 30*24*time.Hour):
		return display.Warning("certificates", c.Do, "the certificate of %s expires at %s and should have been renewed by now", c.Of, day(c.NotAfter))
	}
	return display.Fine("certificates", "the certificate of %s is good until %s", c.Of, day(c.NotAfter))
}
