package apps

import (
	"fmt"
	"time"

	"paas/api"
	"paas/cli/display"
	"paas/cluster/format"
)

// warnAvoided explains why replicas are not spread as usual.
func warnAvoided(o *display.Output, list *api.ProcessList) {
	for _, x := range list.Avoided {
		text := fmt.Sprintf("node %s was too slow or unable to start a %s replica, so paas avoids it", x.Node, x.Type)
		if x.EmptyZone != "" {
			text += fmt.Sprintf("; zone %s has no %s replica", x.EmptyZone, x.Type)
		}
		when := "once it has removed that replica"
		if !x.Until.IsZero() {
			when = "in " + format.Age(max(time.Until(x.Until), time.Second))
		}
		o.Warnf("%s", text)
		o.Notef("  paas tries the node again %s. To test it now: paas doctor\n", when)
	}
}
