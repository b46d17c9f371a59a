package issuance

import (
	"testing"
	"time"
)

func TestOrdersFromAClockThatWasAheadDelayNothing(t *testing.T) {
	now := time.Now()
	ahead, limits := now.AddDate(0, 0, 70), Limits{Failures: 1, FailureWindow: time.Hour, Certificates: 1, CertificateWindow: time.Hour}
	for _, o := range []HostOrders{HostOrders{}.Begin(limits, ahead), HostOrders{}.Refuse(ahead)} {
		if o.AsOf(now).Until.After(now) || !o.AsOf(ahead).Until.After(ahead) {
			t.Errorf("%+v must wait only by the wrong clock", o)
		}
	}
	d := DomainOrders{Until: ahead.Add(time.Hour)}.Begin(limits, ahead)
	if next := d.Next(limits, now); next.After(now) {
		t.Errorf("the domain waits until %s", next)
	}
}
