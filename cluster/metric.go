package cluster

import (
	"cmp"
	"slices"
	"strconv"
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
	MetricAppDeployFailed    = "paas_app_deploy_failed"
	MetricJobFailed          = "paas_job_failed"
	MetricJobLate            = "paas_job_late_seconds"
	MetricJobDuration        = "paas_job_duration_seconds"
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

	MetricStoreSeries        = "paas_metrics_series"
	MetricStoreSeriesLimit   = "paas_metrics_series_limit"
	MetricStoreSeriesDropped = "paas_metrics_series_dropped"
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
	{MetricNodeUp, "gauge", "1 if the node's agent is responding, else 0"},
	{MetricNodeCPU, "counter", "CPU time used on the node, in seconds"},
	{MetricNodeCPUs, "gauge", "Number of CPUs of the node"},
	{MetricNodeMemoryUsed, "gauge", "Memory in use on the node that is unavailable to new processes, in bytes"},
	{MetricNodeMemorySize, "gauge", "Total memory of the node, in bytes"},
	{MetricNodePressure, "counter", "Time that processes were stalled, in seconds, by resource: cpu, memory or io"},
	{MetricNodeDiskFree, "gauge", "Free space on a file system that paas uses, in bytes"},
	{MetricNodeDiskSize, "gauge", "Size of a file system that paas uses, in bytes"},
	{MetricNodeDiskRead, "counter", "Bytes read from the node's disks"},
	{MetricNodeDiskWritten, "counter", "Bytes written to the node's disks"},
	{MetricNodeNetworkReceived, "counter", "Bytes received by the node, excluding its container networks"},
	{MetricNodeNetworkSent, "counter", "Bytes sent by the node, excluding its container networks"},

	{MetricInstanceCPU, "counter", "CPU time used by a replica, in seconds"},
	{MetricInstanceThrottled, "counter", "Time that a replica was throttled by its CPU limit, in seconds"},
	{MetricInstanceMemory, "gauge", "Memory used by a replica, excluding reclaimable page cache, in bytes"},
	{MetricInstanceMemoryLimit, "gauge", "Memory limit of a replica, in bytes"},
	{MetricInstanceOOMKills, "counter", "Processes of a replica killed for running out of memory"},
	{MetricInstanceRestarts, "counter", "Restarts of a replica after it exited"},
	{MetricInstanceOutOfMemory, "gauge", "1 if a replica last exited because it ran out of memory, else 0"},
	{MetricInstanceDiskRead, "counter", "Bytes read from disk by a replica"},
	{MetricInstanceDiskWritten, "counter", "Bytes written to disk by a replica"},
	{MetricInstanceNetworkReceived, "counter", "Bytes received by a replica"},
	{MetricInstanceNetworkSent, "counter", "Bytes sent by a replica"},

	{MetricInstanceMetricsRead, "gauge", "1 if the last scrape of a replica's custom metrics succeeded, else 0"},
	{MetricInstanceMetricsLeftOut, "gauge", "Custom metric samples dropped because they exceeded the limit or could " +
		"not be parsed"},

	{MetricLinkOutage, "gauge", "Time for which all new connections over a link have failed on a node, in seconds"},

	{MetricRouterRequests, "counter", "Requests to an app, by status class: 1xx to 5xx"},
	{MetricRouterErrors, "counter", "Requests for which the router responded because the app failed to or a traffic " +
		"rule blocked them, by code"},
	{MetricRouterActive, "gauge", "Requests to an app that are in flight"},
	{MetricRouterReceived, "counter", "Bytes received in request bodies"},
	{MetricRouterSent, "counter", "Bytes sent in response bodies"},
	{MetricRouterDurations, "histogram", "Time to the first byte of an app's response, in seconds"},

	{MetricServiceConnections, "gauge", "Open connections to a database"},
	{MetricServiceConnectionsLimit, "gauge", "Maximum number of connections to a database"},
	{MetricServiceSize, "gauge", "Size of a database's data, in bytes"},
	{MetricServiceSizeLimit, "gauge", "Size at which Valkey rejects writes, in bytes"},
	{MetricServiceOperations, "counter", "Transactions, statements or commands processed by a database"},
	{MetricServiceLongestQuery, "gauge", "Age of the oldest running query, in seconds"},
	{MetricServiceLag, "gauge", "Replication lag of a standby, in seconds"},
	{MetricServiceStandby, "gauge", "1 if the standby is in sync and can take over, else 0"},
	{MetricServiceWritable, "gauge", "1 if a test write to a database committed, else 0"},
	{MetricServiceFailover, "gauge", "Unix time of a database's last unplanned failover"},
	{MetricServicePaused, "gauge", "1 while a database's automatic failover is paused, else 0"},
	{MetricVolumeMissing, "gauge", "1 if a volume that had data is missing or empty on its node, else 0"},
	{MetricVolumeUnwritable, "gauge", "1 if a volume's disk is not writable, else 0, by reason: hung, full or failing"},
	{MetricArchiveGap, "gauge", "1 if point-in-time recovery has a recent gap, else 0"},
	{MetricArchiveOverdue, "gauge", "Time since a scheduled backup of a database or volume was due, in seconds"},
	{MetricArchiveUnreadable, "gauge", "1 if the last restore test of a backup failed, else 0"},
	{MetricArchiveUncopied, "gauge", "1 if backups cannot be copied to a server or the bucket, else 0"},

	{MetricAppInstances, "gauge", "Number of replicas, by state"},
	{MetricAppInstancesWanted, "gauge", "Desired number of replicas"},
	{MetricAppRelease, "gauge", "Version of the current release"},
	{MetricAppRelapse, "gauge", "Unix time at which the latest release crashed after going live and was rolled back"},
	{MetricAppWorse, "gauge", "Unix time at which the latest release failed as a canary"},
	{MetricAppDeployFailed, "gauge", "1 if a build or deployment has failed since the last successful deployment, else 0"},
	{MetricJobFailed, "gauge", "1 if the latest run of a job failed, timed out or was lost, else 0"},
	{MetricJobLate, "gauge", "Time since a job was due without a run starting, in seconds"},
	{MetricJobDuration, "gauge", "Duration of the latest run of a job, in seconds"},
	{MetricEvents, "counter", "Events, by action, such as deployment.failed, build.succeeded or scale.changed"},
	{MetricBuildTime, "gauge", "Duration of the latest build, in seconds"},
	{MetricDeploymentTime, "gauge", "Duration of the latest deployment from the creation of its release, in seconds"},
	{MetricCertificateExpiry, "gauge", "Unix time at which a certificate expires"},
	{MetricCertificateLife, "gauge", "Total validity period of a certificate, in seconds"},
	{MetricBackupTime, "gauge", "Unix time of the latest backup, or of the cluster's creation if there is none"},
	{MetricBackupFailed, "gauge", "1 if the last scheduled backup of the cluster state failed, else 0"},
	{MetricRaftLeader, "gauge", "1 on the leader, else 0"},
	{MetricRaftIndex, "counter", "Raft log entries applied by the server"},
	{MetricServers, "gauge", "Number of voting servers"},
	{MetricServersUp, "gauge", "Number of voting servers that are up"},

	{MetricStoreSeries, "gauge", "Series in the memory of a server's metrics store"},
	{MetricStoreSeriesLimit, "gauge", "Series that fit in the memory of a server's metrics store"},
	{MetricStoreSeriesDropped, "gauge", "Active series that a server's metrics store drops because it is full"},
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

// LevelPackedMetrics is the feature level from which servers send each other metrics in the encoding of package pack.
const LevelPackedMetrics = 4

// SampleInterval is the time between two readings of a source.
const SampleInterval = 5 * time.Second

// SampleSet holds the metric samples of one source at one moment. A source is a replica, a host, or a router's traffic to
// one app.
type SampleSet struct {
	// Labels name the source: name, value, name, value…
	Labels []string `json:"l"`
	// Names are the metric names. A name may have labels of its own: `name{le="0.1"}`; see JoinSeries.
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

// JoinSeries returns an element of SampleSet.Names for a metric and its own label pairs. Values are Go string literals
// with \x22 for a quote, because servers of earlier versions end a value at the first quote.
func JoinSeries(metric string, labels []string) string {
	if len(labels) == 0 {
		return metric
	}
	var pairs []string
	for i := 0; i+1 < len(labels); i += 2 {
		value := strconv.Quote(labels[i+1])
		pairs = append(pairs, labels[i]+`="`+strings.ReplaceAll(value[1:len(value)-1], `\"`, `\x22`)+`"`)
	}
	return metric + "{" + strings.Join(pairs, ",") + "}"
}

// SplitSeries is the inverse of JoinSeries. ok is false if the labels are malformed.
func SplitSeries(series string) (metric string, labels []string, ok bool) {
	metric, rest, more := strings.Cut(series, "{")
	for more {
		name, after, opened := strings.Cut(rest, `="`)
		value, after, closed := strings.Cut(after, `"`)
		if !opened || !closed {
			return metric, nil, false
		}
		if strings.Contains(value, `\`) {
			var err error
			if value, err = strconv.Unquote(`"` + value + `"`); err != nil {
				return metric, nil, false
			}
		}
		labels = append(labels, name, value)
		rest, more = strings.CutPrefix(after, ",")
	}
	return metric, labels, true
}

// BoolValue returns 1 for true and 0 for false, as the value of a metric.
func BoolValue(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
