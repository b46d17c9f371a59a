package detect

import (
	"fmt"

	"paas/cluster"
)

// Canary returns the canary that the file requests, or nil.
func (m *Manifest) Canary() *cluster.Canary {
	if m.CanaryPercent == 0 {
		return nil
	}
	return &cluster.Canary{Percent: m.CanaryPercent, Time: m.CanaryTime}
}

// readCanary reads the canary settings of the [deploy] table.
func readCanary(t tomlTable, m *Manifest) {
	m.CanaryTime = t.duration("canary_time", cluster.MaxCanaryTime)
	switch v := t.values["canary"].(type) {
	case nil:
		if m.CanaryTime > 0 {
			t.failHint("canary_time", `add canary = "10%"`, "canary_time requires canary")
		}
	case string, int64:
		var err error
		m.CanaryPercent, err = cluster.ParsePercent(fmt.Sprint(v))
		t.check("canary", err)
	default:
		t.failHint("canary", `write it as canary = "10%"`, "%s must be a percentage of requests", join(t.path, "canary"))
	}
}
