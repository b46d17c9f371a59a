package metric

import (
	"slices"
	"testing"
)

func TestNearestMetricsShareLettersOrWords(t *testing.T) {
	names := []string{NodeUp, NodeMemoryUsed, NodeMemorySize, InstanceMemory, AppRelease,
		RouterRequests}
	for name, want := range map[string][]string{
		"paas_app_relase":       {AppRelease},
		"paas_memory_used":      {NodeMemoryUsed, NodeMemorySize, InstanceMemory},
		"http_requests_total":   {RouterRequests},
		"orders_waiting":        nil,
		"paas_total":            nil,
		"paas_node_memory_byte": {NodeMemorySize},
	} {
		if got := Nearest(name, names); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}
