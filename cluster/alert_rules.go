package cluster

import (
	"slices"
	"time"
)

// AlertUnmeasured fires when no metrics are collected. No query can detect that, so the leader checks it directly.
const AlertUnmeasured AlertName = "not-measured"

// DefaultAlertRules returns the built-in rules, which are on by default. An operator's rule replaces the built-in rule
// of the same name.
func DefaultAlertRules() []AlertRule { return slices.Clone(defaultAlertRules) }

var defaultAlertRules = []AlertRule{
	{Name: "node-down", Severity: SeverityCritical, For: 30 * time.Second, Query: `paas_node_up == 0`,
		Summary: "host {{node}} is not heard"},
	{Name: "quorum-at-risk", Severity: SeverityCritical, For: 30 * time.Second, Query: `paas_servers_up <= floor(paas_servers / 2) + 1 and paas_servers > 2`,
		Summary: "only {{value}} servers are up: if one more is lost, nothing can be changed"},
	{Name: "replicas-missing", Severity: SeverityCritical, For: 5 * time.Minute, Query: `paas_app_instances_wanted - on (app, process) paas_app_instances{state="healthy"} > 0`,
		Summary: "{{value}} replicas of {{app}}'s {{process}} are missing"},
	{Name: "crash-loop", Severity: SeverityCritical, Query: `round(max by (app, process) (increase(paas_instance_restarts_total[10m]))) >= 3`,
		Summary: "a replica of {{app}}'s {{process}} ended {{value}} times in 10 minutes"},
	{Name: "out-of-memory", Severity: SeverityWarning,
		Query: `max by (app, process) (increase(paas_instance_oom_kills_total[10m])) > 0` +
			` or max by (app, process) (increase(paas_instance_restarts_total[10m]) * paas_instance_out_of_memory) > 0`,
		Summary: "{{app}}'s {{process}} ran out of memory"},
	{Name: "release-crashed", Severity: SeverityWarning, Query: `time() - paas_app_relapse_timestamp_seconds < 3600`,
		Summary: "the newest release of {{app}} crashed soon after it went live: the one before it serves again"},
	{Name: "release-worse", Severity: SeverityWarning, Query: `time() - paas_app_canary_failure_timestamp_seconds < 3600`,
		Summary: "the newest release of {{app}} did worse as a canary: the one before it serves on"},
	{Name: "error-rate", Severity: SeverityCritical, For: 2 * time.Minute,
		Query: `100 * sum by (app) (rate(paas_router_requests_total{code_class="5xx"}[5m])) / sum by (app) (rate(paas_router_requests_total[5m])) > 5` +
			` and sum by (app) (increase(paas_router_requests_total{code_class="5xx"}[5m])) >= 10`,
		Summary: "{{value}} % of the requests to {{app}} fail"},
	{Name: "slow-answers", Severity: SeverityWarning, For: 5 * time.Minute,
		Query: `histogram_quantile(0.95, sum by (app, le) (rate(paas_router_request_duration_seconds_bucket[5m]))) > 2` +
			` and sum by (app) (increase(paas_router_requests_total[5m])) >= 20`,
		Summary: "one of 20 requests to {{app}} waits longer than {{value}} s"},
	{Name: "link-down", Severity: SeverityWarning, Query: `paas_link_outage_seconds >= 30`,
		Summary: "{{app}} on host {{node}} cannot connect to {{target}}"},
	{Name: "certificate-expiry", Severity: SeverityWarning, // short-lived certificates are renewed with a third of their lifetime left
		Query: `(paas_certificate_expiry_timestamp_seconds - time()) / 86400 < 14` +
			` unless paas_certificate_expiry_timestamp_seconds - time() > paas_certificate_life_seconds / 5`,
		Summary: "the certificate for {{host}} expires in {{value}} days"},
	{Name: "disk-full", Severity: SeverityCritical, For: 2 * time.Minute, Query: `100 * paas_node_filesystem_free_bytes / paas_node_filesystem_size_bytes < 10`,
		Summary: "{{path}} of host {{node}} has {{value}} % left"},
	{Name: "backup-age", Severity: SeverityWarning, Query: `(time() - paas_backup_timestamp_seconds) / 86400 > 7`,
		Summary: "the newest backup is {{value}} days old"},
	{Name: "backup-failed", Severity: SeverityCritical, For: 15 * time.Minute, Query: `paas_backup_failed == 1`,
		Summary: "the cluster state cannot be backed up to the bucket"},
	{Name: "volume-missing", Severity: SeverityCritical, For: 30 * time.Second, // a node's report may be older than the volume
		Query:   `paas_volume_missing == 1`,
		Summary: "volume {{volume}} of {{app}} is missing or empty on its node"},
	{Name: "volume-unwritable", Severity: SeverityCritical, For: 30 * time.Second, Query: `paas_volume_unwritable == 1`,
		Summary: "volume {{volume}} of {{app}} on node {{node}} cannot be written: its disk is {{reason}}"},
	{Name: "data-backup-gap", Severity: SeverityWarning, Query: `paas_volume_backup_gap == 1`,
		Summary: "point-in-time recovery of {{app}} has a gap"},
	{Name: "data-backup-late", Severity: SeverityCritical, Query: `paas_volume_backup_overdue_seconds / 60 > 30`,
		Summary: "the backup of {{app}}'s {{volume}} is {{value}} minutes late"},
	{Name: "data-backup-unreadable", Severity: SeverityCritical, Query: `paas_volume_backup_unreadable == 1`,
		Summary: "the backup of {{app}}'s {{volume}} failed its rehearsal"},
	{Name: "data-backup-uncopied", Severity: SeverityWarning, For: 15 * time.Minute, Query: `paas_volume_backup_uncopied == 1`,
		Summary: "a server or the bucket does not take the backups of {{app}}'s {{volume}}"},
	{Name: "standby-behind", Severity: SeverityWarning, For: 2 * time.Minute, Query: `paas_service_standby_in_step == 0 or paas_service_standby_lag_seconds > 30`,
		Summary: "the standby of {{app}} is missing or behind"},
	{Name: "database-unwritable", Severity: SeverityCritical, For: 30 * time.Second, Query: `paas_service_writable == 0`,
		Summary: "{{app}} does not commit writes"},
	{Name: "database-failover", Severity: SeverityWarning, Query: `time() - paas_service_failover_timestamp_seconds < 3600`,
		Summary: "{{app}} failed over to its standby"},
	{Name: "failover-paused", Severity: SeverityWarning, For: 6 * time.Hour, Query: `paas_service_failover_paused == 1`,
		Summary: "automatic failover of {{app}} is still paused"},
	{Name: "database-connections", Severity: SeverityWarning, For: 2 * time.Minute, Query: `100 * paas_service_connections / paas_service_connections_limit > 85`,
		Summary: "{{app}} uses {{value}} % of its connections"},
	{Name: "database-full", Severity: SeverityWarning, For: 2 * time.Minute, Query: `100 * paas_service_size_bytes / paas_service_size_limit_bytes > 85`,
		Summary: "{{app}} is {{value}} % full"},
	{Name: AlertUnmeasured, Severity: SeverityCritical, For: 5 * time.Minute, Query: `absent(paas_servers)`,
		Summary: "nothing is measured, so no other alert can be found"},
}

// recoveryAlertRules are the default rules that came with LevelRecovery.
var recoveryAlertRules = []AlertName{
	"backup-failed", "volume-missing", "data-backup-gap", "database-unwritable", "database-failover", "failover-paused",
	"volume-unwritable",
	"link-down",
}
