package command

import "paas/cluster"

// withoutCauses returns c without the fields of cluster.LevelCauses. Its text says the same to users.
func withoutCauses(c Command) Command {
	switch c := c.(type) {
	case Audit:
		c.Args = cluster.EventArgs{}
		return c
	case FinishBuild:
		c.Cause = ""
		return c
	}
	return c
}
