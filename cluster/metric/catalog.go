package metric

import (
	"cmp"
	"slices"
	"strings"

	"paas/cluster"
)

// Names of the platform's metrics, by source. All values are in base units: seconds and bytes. A name that ends in
// _total is a counter since the start of its source.
const (
	NodeUp              = "paas_node_up"
	NodeCPU             = "paas_node_cpu_seconds_total"
	NodeCPUs            = "paas_node_cpus"
	NodeMemoryUsed      = "paas_node_memory_used_bytes"
	NodeMemorySize      = "paas_node_memory_bytes"
	NodePressure        = "paas_node_pressure_seconds_total"
	NodeDiskFree        = "paas_node_filesystem_free_bytes"
	NodeDiskSize        = "paas_node_filesystem_size_bytes"
	NodeInodesFree      = "paas_node_filesystem_free_inodes"
	NodeInodes          = "paas_node_filesystem_inodes"
	NodeDiskRead        = "paas_node_disk_read_bytes_total"
	NodeDiskWritten     = "paas_node_disk_written_bytes_total"
	NodeNetworkReceived = "paas_node_network_received_bytes_total"
	NodeNetworkSent     = "paas_node_network_sent_bytes_total"

	InstanceCPU             = "paas_instance_cpu_seconds_total"
	InstanceThrottled       = "paas_instance_cpu_throttled_seconds_total"
	InstanceMemory          = "paas_instance_memory_bytes"
	InstanceMemoryResident  = "paas_instance_memory_resident_bytes"
	InstanceMemoryLimit     = "paas_instance_memory_limit_bytes"
	InstanceOOMKills        = "paas_instance_oom_kills_total"
	InstanceRestarts        = "paas_instance_restarts_total"
	InstanceOutOfMemory     = "paas_instance_out_of_memory"
	InstanceHung            = "paas_instance_hung"
	InstanceHangRestart     = "paas_instance_hang_restart_timestamp_seconds"
	InstanceDiskRead        = "paas_instance_disk_read_bytes_total"
	InstanceDiskWritten     = "paas_instance_disk_written_bytes_total"
	InstanceNetworkReceived = "paas_instance_network_received_bytes_total"
	InstanceNetworkSent     = "paas_instance_network_sent_bytes_total"

	InstanceMetricsRead    = "paas_instance_metrics_read"
	InstanceMetricsLeftOut = "paas_instance_metrics_left_out"

	LinkOutage = "paas_link_outage_seconds"

	RouterRequests        = "paas_router_requests_total"
	RouterErrors          = "paas_router_errors_total"
	RouterActive          = "paas_router_active_requests"
	RouterConnections     = "paas_router_connections"
	RouterConnectionLimit = "paas_router_connections_limit"
	RouterReceived        = "paas_router_received_bytes_total"
	RouterSent            = "paas_router_sent_bytes_total"
	RouterDurations       = "paas_router_request_duration_seconds"

	ServiceConnections      = "paas_service_connections"
	ServiceConnectionsLimit = "paas_service_connections_limit"
	ServiceSize             = "paas_service_size_bytes"
	ServiceSizeLimit        = "paas_service_size_limit_bytes"
	ServiceOperations       = "paas_service_operations_total"
	ServiceLongestQuery     = "paas_service_longest_query_seconds"
	ServiceLag              = "paas_service_standby_lag_seconds"
	ServiceStandby          = "paas_service_standby_in_step"
	ServiceWritable         = "paas_service_writable"
	ServiceFailover         = "paas_service_failover_timestamp_seconds"
	ServicePaused           = "paas_service_failover_paused"
	ServiceUpgradeBroken    = "paas_service_upgrade_broken"
	VolumeMissing           = "paas_volume_missing"
	VolumeSize              = "paas_volume_size_bytes"
	VolumeReset             = "paas_volume_reset_timestamp_seconds"
	VolumeUnwritable        = "paas_volume_unwritable"
	ArchiveGap              = "paas_volume_backup_gap"
	ArchiveOverdue          = "paas_volume_backup_overdue_seconds"
	ArchiveUnreadable       = "paas_volume_backup_unreadable"
	ArchiveUncopied         = "paas_volume_backup_uncopied"

	AppInstances         = "paas_app_instances"
	AppInstancesWanted   = "paas_app_instances_wanted"
	AppRelease           = "paas_app_release"
	AppDisk              = "paas_app_disk_bytes"
	AppRelapse           = "paas_app_relapse_timestamp_seconds"
	AppWorse             = "paas_app_canary_failure_timestamp_seconds"
	AppDeployFailed      = "paas_app_deploy_failed"
	AppNeedsDataRollback = "paas_app_needs_data_rollback"
	AppImageOutdated     = "paas_app_image_outdated"
	SourceFailing        = "paas_source_failing"
	ProjectSourceFailing = "paas_project_source_failing"
	CommitHeld           = "paas_commit_held"
	JobFailed            = "paas_job_failed"
	JobLate              = "paas_job_late_seconds"
	JobDuration          = "paas_job_duration_seconds"
	Events               = "paas_events_total"
	BuildTime            = "paas_build_seconds"
	DeploymentTime       = "paas_deployment_seconds"
	CertificateExpiry    = "paas_certificate_expiry_timestamp_seconds"
	CertificateInternal  = "paas_certificate_internal"
	CertificateLife      = "paas_certificate_life_seconds"
	BackupTime           = "paas_backup_timestamp_seconds"
	BackupFailed         = "paas_backup_failed"
	RaftLeader           = "paas_raft_leader"
	RaftIndex            = "paas_raft_applied_index"
	Servers              = "paas_servers"
	ServersUp            = "paas_servers_up"
	FloatingHeld         = "paas_floating_address_held"
	RedundancyLost       = "paas_redundancy_lost"

	StoreSeries        = "paas_metrics_series"
	StoreSeriesLimit   = "paas_metrics_series_limit"
	StoreSeriesDropped = "paas_metrics_series_dropped"
)

// Metric describes one of the platform's metrics.
type Metric struct {
	Name string
	Kind string // counter, gauge or histogram
	Help string
}

// All lists all of the platform's metrics.
func All() []Metric { return slices.Clone(metrics) }

var metrics = []Metric{
	{NodeUp, "gauge", "1 if the node's agent is responding, else 0"},
	{NodeCPU, "counter", "CPU time used on the node, in seconds"},
	{NodeCPUs, "gauge", "Number of CPUs of the node"},
	{NodeMemoryUsed, "gauge", "Memory in use on the node that is unavailable to new processes, in bytes"},
	{NodeMemorySize, "gauge", "Total memory of the node, in bytes"},
	{NodePressure, "counter", "Time that processes were stalled, in seconds, by resource: cpu, memory or io"},
	{NodeDiskFree, "gauge", "Free space on a file system that paas uses, in bytes"},
	{NodeDiskSize, "gauge", "Size of a file system that paas uses, in bytes"},
	{NodeInodesFree, "gauge", "Free inodes of a file system that paas uses"},
	{NodeInodes, "gauge", "Inodes of a file system that paas uses; absent if it has no limit"},
	{NodeDiskRead, "counter", "Bytes read from the node's disks"},
	{NodeDiskWritten, "counter", "Bytes written to the node's disks"},
	{NodeNetworkReceived, "counter", "Bytes received by the node, excluding its container networks"},
	{NodeNetworkSent, "counter", "Bytes sent by the node, excluding its container networks"},

	{InstanceCPU, "counter", "CPU time used by a replica, in seconds"},
	{InstanceThrottled, "counter", "Time that a replica was throttled by its CPU limit, in seconds"},
	{InstanceMemory, "gauge", "Memory used by a replica, excluding reclaimable page cache, in bytes"},
	{InstanceMemoryResident, "gauge", "Memory of a replica without the page cache, in bytes"},
	{InstanceMemoryLimit, "gauge", "Memory limit of a replica, in bytes"},
	{InstanceOOMKills, "counter", "Processes of a replica killed for running out of memory"},
	{InstanceRestarts, "counter", "Restarts of a replica after it exited"},
	{InstanceOutOfMemory, "gauge", "1 if a replica last exited because it ran out of memory, else 0"},
	{InstanceHung, "gauge", "1 if a replica accepts requests without responding; absent if that has never happened"},
	{InstanceHangRestart, "gauge", "When a replica was last restarted because it did not respond"},
	{InstanceDiskRead, "counter", "Bytes read from disk by a replica"},
	{InstanceDiskWritten, "counter", "Bytes written to disk by a replica"},
	{InstanceNetworkReceived, "counter", "Bytes received by a replica"},
	{InstanceNetworkSent, "counter", "Bytes sent by a replica"},

	{InstanceMetricsRead, "gauge", "1 if the last scrape of a replica's custom metrics succeeded, else 0"},
	{InstanceMetricsLeftOut, "gauge", "Custom metric samples dropped because they exceeded the limit or could " +
		"not be parsed"},

	{LinkOutage, "gauge", "Time for which all new connections over a link have failed on a node, in seconds"},

	{RouterRequests, "counter", "Requests to an app, by status class: 1xx to 5xx"},
	{RouterErrors, "counter", "Requests to an app that the router refused or could not complete, by code"},
	{RouterConnections, "gauge", "Open WebSockets and event streams of an app"},
	{RouterConnectionLimit, "gauge", "Number of WebSockets and event streams that an app can have"},
	{RouterActive, "gauge", "Requests to an app that are in flight"},
	{RouterReceived, "counter", "Bytes received in request bodies"},
	{RouterSent, "counter", "Bytes sent in response bodies"},
	{RouterDurations, "histogram", "Time to the first byte of an app's response, in seconds"},

	{ServiceConnections, "gauge", "Open connections to a database"},
	{ServiceConnectionsLimit, "gauge", "Maximum number of connections to a database"},
	{ServiceSize, "gauge", "Size of a database's data, in bytes"},
	{ServiceSizeLimit, "gauge", "Size at which Valkey rejects writes, in bytes"},
	{ServiceOperations, "counter", "Transactions, statements or commands processed by a database"},
	{ServiceLongestQuery, "gauge", "Age of the oldest running query, in seconds"},
	{ServiceLag, "gauge", "Replication lag of a standby, in seconds"},
	{ServiceStandby, "gauge", "1 if the standby is in sync and can take over, else 0"},
	{ServiceWritable, "gauge", "1 if a test write to a database committed, else 0"},
	{ServiceFailover, "gauge", "Unix time of a database's last unplanned failover"},
	{ServicePaused, "gauge", "1 while a database's automatic failover is paused, else 0"},
	{ServiceUpgradeBroken, "gauge", "1 if the databases of a major upgrade differ or do not replicate, by reason; else 0"},
	{VolumeReset, "gauge", "Unix time at which a recovery or a disk snapshot last reset a volume to older data"},
	{VolumeSize, "gauge", "Size of a volume's files, in bytes; measured hourly"},
	{VolumeMissing, "gauge", "1 if a volume that had data is missing or empty on its node, else 0"},
	{VolumeUnwritable, "gauge", "1 if a volume's disk is not writable, else 0, by reason: hung, full or failing"},
	{ArchiveGap, "gauge", "1 if point-in-time recovery has a recent gap, else 0"},
	{ArchiveOverdue, "gauge", "Time since a scheduled backup of a database or volume was due, in seconds"},
	{ArchiveUnreadable, "gauge", "1 if the last restore test of a backup failed, else 0"},
	{ArchiveUncopied, "gauge", "1 if backups cannot be copied to a server or the bucket, else 0"},

	{AppInstances, "gauge", "Number of replicas, by state"},
	{AppInstancesWanted, "gauge", "Desired number of replicas"},
	{AppDisk, "gauge", "Containers, volumes, images, logs and backups of an app, in bytes, by node; measured hourly"},
	{AppRelease, "gauge", "Version of the current release"},
	{AppRelapse, "gauge", "Unix time at which the latest release crashed after going live and was rolled back"},
	{AppWorse, "gauge", "Unix time at which the latest release failed as a canary"},
	{AppDeployFailed, "gauge", "1 if a build or deployment has failed since the last successful deployment, else 0"},
	{AppNeedsDataRollback, "gauge", "1 while an app no longer starts after a failed deployment that has a restore point"},
	{AppImageOutdated, "gauge", "1 if an app with an update policy has a newer image that the policy did not deploy, else 0"},
	{SourceFailing, "gauge", "1 if the latest check of an app's Git source failed or its token is rejected, else 0"},
	{ProjectSourceFailing, "gauge", "1 if the latest check of a project's Git source failed or its token is rejected, else 0"},
	{CommitHeld, "gauge", "1 while the latest commit of an app's or a project's Git source waits for approval"},
	{JobFailed, "gauge", "1 if the latest run of a job failed, timed out or was lost, else 0"},
	{JobLate, "gauge", "Time since a job was due without a run starting, in seconds"},
	{JobDuration, "gauge", "Duration of the latest run of a job, in seconds"},
	{Events, "counter", "Events, by action, such as deployment.failed, build.succeeded or scale.changed"},
	{BuildTime, "gauge", "Duration of the latest build without its wait in the queue, in seconds"},
	{DeploymentTime, "gauge", "Duration of the latest deployment from the creation of its release, in seconds"},
	{CertificateExpiry, "gauge", "Unix time at which a certificate expires"},
	{CertificateInternal, "gauge", "1 if a public domain is served with a certificate of the internal CA"},
	{CertificateLife, "gauge", "Total validity period of a certificate, in seconds"},
	{BackupTime, "gauge", "Unix time of the latest backup of the cluster state, or of the cluster's creation if there is none"},
	{BackupFailed, "gauge", "1 if the last scheduled backup of the cluster state failed, else 0"},
	{RaftLeader, "gauge", "1 on the leader, else 0"},
	{RaftIndex, "counter", "Raft log entries applied by the leader"},
	{Servers, "gauge", "Number of servers, including those that are still joining"},
	{ServersUp, "gauge", "Number of servers that are up"},
	{FloatingHeld, "gauge", "1 if a router holds the floating address, else 0"},
	{RedundancyLost, "gauge", "1 if the cluster used to survive the loss of any one node or zone (label loss) and no longer would, else 0"},

	{StoreSeries, "gauge", "Series in the memory of a server's metrics store"},
	{StoreSeriesLimit, "gauge", "Series that fit in the memory of a server's metrics store"},
	{StoreSeriesDropped, "gauge", "Active series that a server's metrics store drops because it is full"},
}

// UnknownMetric is a metric that a query names but that has never had a sample.
type UnknownMetric struct {
	Name string `json:"name"`
	// Near lists up to three existing names that are similar, the closest first.
	Near []string `json:"near,omitempty"`
}

// Nearest returns up to three of names that are similar to name. It prefers names that differ by a letter or
// two, and falls back to names that share the most words.
func Nearest(name string, names []string) []string {
	if near := cluster.Nearest(name, names); len(near) > 0 {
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
