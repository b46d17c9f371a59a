package floating

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"paas/cluster/setting"
	"paas/internal/wait"
)

// Check returns why this router could not hold a list of addresses, or nil. It asks the network for those that the
// cluster does not have yet, which takes probeTime.
func (k *Keeper) Check(ctx context.Context, list string) error {
	current, _ := k.orders()
	added := slices.DeleteFunc(setting.IPs(list), func(ip netip.Addr) bool { return slices.Contains(setting.IPs(current), ip) })
	rivals := make(chan string, 1)
	l, err := k.config.open(added, func(host string) {
		select {
		case rivals <- host:
		default:
		}
	})
	if err != nil {
		return err
	}
	defer l.close()
	for range 2 { // a packet may be lost
		l.probe(ctx)
		if wait.Sleep(ctx, probeTime/2) != nil {
			return context.Cause(ctx)
		}
	}
	select {
	case host := <-rivals:
		return rivalError(host)
	default:
		return k.config.Unready()
	}
}

func rivalError(host string) error {
	return fmt.Errorf("another host responds for the address: %s", host)
}
