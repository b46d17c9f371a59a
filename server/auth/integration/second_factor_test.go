package integration

import (
	"paas/cluster"
)

const goodPassword cluster.Redacted = "correct horse battery"
