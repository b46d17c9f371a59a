package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Names of the platform's metrics, by source. All values are in base units: seconds and bytes. A name that ends in
// _total is a counter since the start of its source.
const (
	MetricNodeUp              = "paas_node_up"
	MetricNodeCPU             = "paas_node_cpu_seconds_total"
	MetricNodeCPUs            = "paas_node_cpus"
	MetricNodeMemoryUsed      = "paas_node_memory_used_bytes"
	MetricNodeMemorySize      = "paas_node_memory_bytes"
	MetricNodePressure        = "paas_node_pressure_seconds_total"
	MetricNodeDiskFree        = "paas_node_filesystem_free_bytes"
	MetricNodeDiskSize        = "paas_node_filesystem_size_bytes"
	MetricNodeDiskRead        = "paas_node_disk_read_bytes_total"
	MetricNodeDiskWritten     = "paas_node_disk_written_bytes_total"
	MetricNodeNetworkReceived = "paas_node_network_received_bytes_total"
	MetricNodeNetworkSent     = "paas_node_network_sent_bytes_total"

	MetricInstanceCPU             = "paas_instance_cpu_seconds_total"
	MetricInstanceThrottled       = "paas_instance_cpu_throttled_seconds_total"
	MetricInstanceMemory          = "paas_instance_memory_bytes"
	MetricInstanceMemoryLimit     = "paas_instance_memory_limit_bytes"
	MetricInstanceOOMKills        = "paas_instance_oom_kills_total"
	MetricInstanceRestarts        = "paas_instance_restarts_total"
	MetricInstanceOutOfMemory     = "paas_instance_out_of_memory"
	MetricInstanceDiskRead        = "paas_instance_disk_read_bytes_total"
	MetricInstanceDiskWritten     = "paas_instance_disk_written_bytes_total"
	MetricInstanceNetworkReceived = "paas_instance_network_received_bytes_total"
	MetricInstanceNetworkSent     = "paas_instance_network_sent_bytes_total"

	MetricInstanceMetricsRead    = "paas_instance_metrics_read"
	MetricInstanceMetricsLeftOut = "paas_instance_metrics_left_out"

	MetricLinkOutage = "paas_link_outage_seconds"

	MetricRouterRequests  = "paas_router_requests_total"
	MetricRouterErrors    = "paas_router_errors_total"
	MetricRouterActive    = "paas_router_active_requests"
	MetricRouterReceived  = "paas_router_received_bytes_total"
	MetricRouterSent      = "paas_router_sent_bytes_total"
	MetricRouterDurations = "paas_router_request_duration_seconds"

	MetricServiceConnections      = "paas_service_connections"
	MetricServiceConnectionsLimit = "paas_service_connections_limit"
	MetricServiceSize             = "paas_service_size_bytes"
	MetricServiceSizeLimit        = "paas_service_size_limit_bytes"
	MetricServiceOperations       = "paas_service_operations_total"
	MetricServiceLongestQuery     = "paas_service_longest_query_seconds"
	MetricServiceLag              = "paas_service_standby_lag_seconds"
	MetricServiceStandby          = "paas_service_standby_in_step"
	MetricServiceWritable         = "paas_service_writable"
	MetricServiceFailover         = "paas_service_failover_timestamp_seconds"
	MetricServicePaused           = "paas_service_failover_paused"
	MetricVolumeMissing           = "paas_volume_missing"
	MetricVolumeUnwritable        = "paas_volume_unwritable"
	MetricArchiveGap              = "paas_volume_backup_gap"
	MetricArchiveOverdue          = "paas_volume_backup_overdue_seconds"
	MetricArchiveUnreadable       = "paas_volume_backup_unreadable"
	MetricArchiveUncopied         = "paas_volume_backup_uncopied"

	MetricAppInstances       = "paas_app_instances"
	MetricAppInstancesWanted = "paas_app_instances_wanted"
	MetricAppRelease         = "paas_app_release"
	MetricAppRelapse         = "paas_app_relapse_timestamp_seconds"
	MetricAppWorse           = "paas_app_canary_failure_timestamp_seconds"
	MetricEvents             = "paas_events_total"
	MetricBuildTime          = "paas_build_seconds"
	MetricDeploymentTime     = "paas_deployment_seconds"
	MetricCertificateExpiry  = "paas_certificate_expiry_timestamp_seconds"
	MetricCertificateLife    = "paas_certificate_life_seconds"
	MetricBackupTime         = "paas_backup_timestamp_seconds"
	MetricBackupFailed       = "paas_backup_failed"
	MetricRaftLeader         = "paas_raft_leader"
	MetricRaftIndex          = "paas_raft_applied_index"
	MetricServers            = "paas_servers"
	MetricServersUp          = "paas_servers_up"
)

// Metric describes one of the platform's metrics.
type Metric struct {
	Name string
	Kind string // counter, gauge or histogram
	Help string
}

// Metrics lists all of the platform's metrics.
func Metrics() []Metric { return slices.Clone(metrics) }

var metrics = []Metric{
	{MetricNodeUp, "gauge", "1 while the host's agent is heard, else 0"},
	{MetricNodeCPU, "counter", "Time that the host's processors were busy"},
	{MetricNodeCPUs, "gauge", "Processors of the host"},
	{MetricNodeMemoryUsed, "gauge", "Memory that programs cannot have, because others use it"},
	{MetricNodeMemorySize, "gauge", "Memory of the host"},
	{MetricNodePressure, "counter", "Time in which a program waited for a resource: cpu, memory or io"},
	{MetricNodeDiskFree, "gauge", "Free space of a file system that paas depends on"},
	{MetricNodeDiskSize, "gauge", "Size of a file system that paas depends on"},
	{MetricNodeDiskRead, "counter", "Bytes read from the host's disks"},
	{MetricNodeDiskWritten, "counter", "Bytes written to the host's disks"},
	{MetricNodeNetworkReceived, "counter", "Bytes that the host received, without its own containers' networks"},
	{MetricNodeNetworkSent, "counter", "Bytes that the host sent, without its own containers' networks"},

	{MetricInstanceCPU, "counter", "Processor time of a replica"},
	{MetricInstanceThrottled, "counter", "Time in which a replica had to wait because of its CPU limit"},
	{MetricInstanceMemory, "gauge", "Memory of a replica, without file pages that the kernel can drop"},
	{MetricInstanceMemoryLimit, "gauge", "Memory that a replica may use"},
	{MetricInstanceOOMKills, "counter", "Processes of a replica that were killed because its memory ran out"},
	{MetricInstanceRestarts, "counter", "Ends of a replica's own, after each of which it was started again"},
	{MetricInstanceOutOfMemory, "gauge", "1 if the last end of a replica was for want of memory, else 0"},
	{MetricInstanceDiskRead, "counter", "Bytes that a replica read from disks"},
	{MetricInstanceDiskWritten, "counter", "Bytes that a replica wrote to disks"},
	{MetricInstanceNetworkReceived, "counter", "Bytes that a replica received"},
	{MetricInstanceNetworkSent, "counter", "Bytes that a replica sent"},

	{MetricInstanceMetricsRead, "gauge", "1 if the metrics could be read that a replica offers itself, else 0"},
	{MetricInstanceMetricsLeftOut, "gauge", "Samples of those that were too many, or could not be read"},

	{MetricLinkOutage, "gauge", "Time for which all new connections of a link have failed on a host"},

	{MetricRouterRequests, "counter", "Requests to an app by class of their answer: 1xx to 5xx"},
	{MetricRouterErrors, "counter", "Requests that the router answered itself, because the app did not or does not want them, by code"},
	{MetricRouterActive, "gauge", "Requests to an app that are being answered"},
	{MetricRouterReceived, "counter", "Bytes of requests' bodies"},
	{MetricRouterSent, "counter", "Bytes of answers' bodies"},
	{MetricRouterDurations, "histogram", "Time until an app's answer began"},

	{MetricServiceConnections, "gauge", "Connections to a database"},
	{MetricServiceConnectionsLimit, "gauge", "Connections that a database allows"},
	{MetricServiceSize, "gauge", "Size of a database's data"},
	{MetricServiceSizeLimit, "gauge", "Size at which Valkey refuses writes"},
	{MetricServiceOperations, "counter", "Transactions, statements or commands of a database"},
	{MetricServiceLongestQuery, "gauge", "Age of the oldest query that runs"},
	{MetricServiceLag, "gauge", "Time by which a standby is behind"},
	{MetricServiceStandby, "gauge", "1 if the standby can take over, else 0"},
	{MetricServiceWritable, "gauge", "1 if a test write to a database committed, else 0"},
	{MetricServiceFailover, "gauge", "Unix time of a database's last unplanned failover"},
	{MetricServicePaused, "gauge", "1 while a database's automatic failover is paused, else 0"},
	{MetricVolumeMissing, "gauge", "1 if a volume that was written is missing or empty on its node, else 0"},
	{MetricVolumeUnwritable, "gauge", "1 if the disk under a volume takes no writes, else 0, by reason: hung, full or failing"},
	{MetricArchiveGap, "gauge", "1 if point-in-time recovery has a recent gap, else 0"},
	{MetricArchiveOverdue, "gauge", "Time since a scheduled backup of a service or a volume was due"},
	{MetricArchiveUnreadable, "gauge", "1 if the last rehearsal of a backup failed, else 0"},
	{MetricArchiveUncopied, "gauge", "1 if a server or the bucket does not take backups, else 0"},

	{MetricAppInstances, "gauge", "Replicas by state"},
	{MetricAppInstancesWanted, "gauge", "Replicas that there should be"},
	{MetricAppRelease, "gauge", "Version of the release that is live"},
	{MetricAppRelapse, "gauge", "Unix time at which the newest release crashed after it went live, and the one before it served again"},
	{MetricAppWorse, "gauge", "Unix time at which the newest release did worse as a canary than the one before it, which serves on"},
	{MetricEvents, "counter", "What happened, by action: deployment.failed, build.succeeded, scale.changed…"},
	{MetricBuildTime, "gauge", "How long the newest build took"},
	{MetricDeploymentTime, "gauge", "How long the newest deployment took, from its release to its end"},
	{MetricCertificateExpiry, "gauge", "Unix time at which a certificate ends"},
	{MetricCertificateLife, "gauge", "How long a certificate is good from its beginning to its end"},
	{MetricBackupTime, "gauge", "Unix time of the newest backup; without one, of the cluster's beginning"},
	{MetricBackupFailed, "gauge", "1 if the last scheduled backup of the cluster state failed, else 0"},
	{MetricRaftLeader, "gauge", "1 on the server that leads"},
	{MetricRaftIndex, "counter", "Commands that the server has applied"},
	{MetricServers, "gauge", "Servers that vote"},
	{MetricServersUp, "gauge", "Servers that vote and are heard"},
}

// UnknownMetric is a metric that a query names but that has never had a sample.
type UnknownMetric struct {
	Name string `json:"name"`
	// Near lists up to three existing names that are similar, the closest first.
	Near []string `json:"near,omitempty"`
}

// NearestMetrics returns up to three of names that are similar to name. It prefers names that differ by a letter or
// two, and falls back to names that share the most words.
func NearestMetrics(name string, names []string) []string {
	if near := Nearest(name, names); len(near) > 0 {
		return near
	}
	words := metricWords(name)
	shared := map[string]int{}
	var found []string
	for _, n := range names {
		for _, w := range metricWords(n) {
			if slices.Contains(words, w) {
				shared[n]++
			}
		}
		if shared[n] > 0 {
			found = append(found, n)
		}
	}
	slices.SortFunc(found, func(a, b string) int {
		return cmp.Or(cmp.Compare(shared[b], shared[a]), cmp.Compare(len(a), len(b)), strings.Compare(a, b))
	})
	return found[:min(3, len(found))]
}

// metricWords splits a metric's name into words, and drops "paas" and "total".
func metricWords(name string) []string {
	return slices.DeleteFunc(strings.Split(name, "_"), func(w string) bool { return w == "" || w == "paas" || w == "total" })
}

// SampleInterval is the time between two readings of a source.
const SampleInterval = 5 * time.Second

// SampleSet holds the metric samples of one source at one moment. A source is a replica, a host, or a router's traffic to
// one app.
type SampleSet struct {
	// Labels name the source: name, value, name, value…
	Labels []string `json:"l"`
	// Names are the metric names. A name may have labels of its own: `name{le="0.1"}`.
	Names  []string  `json:"n"`
	Values []float64 `json:"v"`
	// Born is App.Born of the app in Labels; 0 if the node does not know it. It is not stored.
	Born int64 `json:"b,omitempty"`
}

// Add appends one value.
func (r *SampleSet) Add(name string, value float64) {
	r.Names = append(r.Names, name)
	r.Values = append(r.Values, value)
}

// BoolValue returns 1 for true and 0 for false, as the value of a metric.
func BoolValue(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
