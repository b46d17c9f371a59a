package cli

// hostCodes cover nodes, servers and the cluster.
var hostCodes = []codeHelp{
	{"node node_id", "There is no such host, it is not connected, or it does not do this kind of work. Of a build: the source does not say how Node.js runs it.", "See the hosts: `paas nodes`; or read the build's log: `paas builds log -a APP`"},
	{"node_ambiguous", "The beginning of a name or ID fits more than one host.", "Write the whole name: `paas nodes`"},
	{"node_exists address_taken", "Another host has that name or address.", "Give this one another name: --name NAME; or remove the old one: `paas nodes remove NODE`"},
	{"node_removed removed", "The host was removed from the cluster, and is not let in again as who it was.", "Let it join anew: `paas join create`; on the host: `paas down --purge`"},
	{"node_busy node_volumes", "Replicas run on the host, or it has volumes.", "Let it give them up: `paas nodes drain NODE --watch`"},
	{"node_schedule node_state not_draining", "The host is not in a state in which this can be done.", "See it: `paas nodes info NODE`"},
	{"quorum last_server alone not_lost", "Too few servers would be left to decide, or too many are there for a recovery.", "See how many may be lost: `paas cluster status`"},
	{"disk disk_full", "A disk is full or cannot be written. Nothing is built until there is room; apps go on.", "See which and what to remove: `paas doctor`"},
	{"memory", "The host has too little memory for this.", "See what it has: `paas nodes info NODE`"},
	{"docker engine docker_context", "Docker Engine does not run, cannot be reached, or is too old.", "See what is wrong: `paas doctor`"},
	{"limits", "Build steps run without limits of memory, because this host cannot set them.", "See what is missing: `paas doctor`"},
	{"kernel dns", "The host lacks something that paas needs, or a name leads nowhere.", "See what: `paas doctor`"},
	{"running up data store_locked store_damaged not_empty", "The data directory is in use, missing or damaged, or the server in it did not start.", "See whether it runs: `paas status`; why it ended: its log. From a backup: `paas backup restore FILE --data DIR`"},
	{"listen registry", "The server cannot listen on an address: another program has the port, or it may not.", "See who has it: `paas doctor`; or choose another one: `paas help server`"},
	{"advertise address", "Other hosts do not know how to reach this one.", "Start it with an address that they reach: --advertise IP"},
	{"join join_exists join_role join_keys joined join_unfinished join_stranger hello", "The join string is damaged, was used, has expired, or is for another cluster or role.", "Make another one on a server: `paas join create --role server`"},
	{"cluster cluster_id cluster_claimed cluster_exists no_cluster", "The host belongs to another cluster, or there is none yet.", "See which: `paas status --cluster`. To begin anew on this host: `paas down --purge`"},
	{"certificate_expired two_processes", "The host was off for longer than its certificate lasts, or a second process has its identity.", "Let it join anew: `paas join create`"},
	{"lock lock_held file_key", "Two routers wanted to order the same certificate.", "Nothing: one of them does it."},
	{"log_write", "A server cannot write to its disk.", "See whether it is full or broken: `paas doctor`"},
	{"acme-ca acme_eab acme_email acme_resolver acme_second", "What the server was told of the certificate authority is not valid or not complete.", "See what each flag takes: `paas help server`"},
}
