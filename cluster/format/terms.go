package format

import "strings"

// Terms rewrites a status value in the manual's terms, for terminals and the dashboard. Piped output keeps the wording
// of earlier releases, because scripts may match it. Do not pass text that users wrote.
func Terms(value string) string {
	if term, ok := wholeValues[value]; ok {
		return term
	}
	return strings.NewReplacer(
		"not in step, so it", "out of sync, so it",
		"in step, ", "in sync, ",
		"unknown since the cluster's restore, until both databases answer", "unknown until both databases respond after the restore",
		"this service serves", "this database is active",
		" serves; this service is ", " is active; this database is ",
		"because the hosts are slow", "because the nodes are slow",
		"of what was destroyed", "source destroyed",
		"the cluster's own authority until the public one is there", "internal CA, public certificate pending",
		"the cluster's own authority", "internal CA",
		"leads here", "points here",
		"leads to ", "points to ",
		" does not answer", " is not responding",
		"all requests are passed on", "none",
		"password for ", "basic auth for user ",
		" for each address", " per IP address",
		"never ends", "never expires",
		"its table was not heard of yet", "no route table reported yet",
		"not since this leader leads", "not since the last election",
		"which of them are up is not known", "status unknown",
	).Replace(value)
}

// wholeValues are replaced only if they are the whole value, because they also occur in error messages.
var wholeValues = map[string]string{
	"taken": "delivered", "not taken": "failed", "Rehearsal": "Verified", "Service": "Database", "Folder": "Directory",
}
