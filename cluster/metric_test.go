package cluster

import (
	"slices"
	"testing"
)

func TestNearestMetricsShareLettersOrWords(t *testing.T) {
	names := []string{MetricNodeUp, MetricNodeMemoryUsed, MetricNodeMemorySize, MetricInstanceMemory, MetricAppRelease,
		MetricRouterRequests}
	for name, want := range map[string][]string{
		"paas_app_relase":       {MetricAppRelease},
		"paas_memory_used":      {MetricNodeMemoryUsed, MetricNodeMemorySize, MetricInstanceMemory},
		"http_requests_total":   {MetricRouterRequests},
		"orders_waiting":        nil,
		"paas_total":            nil,
		"paas_node_memory_byte": {MetricNodeMemorySize},
	} {
		if got := NearestMetrics(name, names); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}
