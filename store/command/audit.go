package command

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"paas/cluster"
)

var actionRE = cluster.Pattern(`^[a-z]{1,30}\.[a-z]{1,30}$`)

// Audit records an action that changes no state but must be traceable, such as revealing a config value or opening a
// shell. Text must not hold a secret. A read of the backup key is also kept in the settings, because events expire.
type Audit struct {
	By
	Action string // dotted: "config.revealed"
	App    cluster.AppName
	Target string
	Text   string
	Args   cluster.EventArgs `cbor:",omitzero"`
}

func (c Audit) apply(d *cluster.Draft) (Outcome, error) {
	if !actionRE().MatchString(c.Action) {
		return Outcome{}, cluster.Invalid("action", "audit action %q is not valid", oneLine(c.Action))
	}
	if c.App != "" {
		if _, err := d.State().App(c.App); err != nil {
			return Outcome{}, err
		}
	}
	if c.Action == cluster.ActionBackupKeyRead {
		putKeyStatus(d, cluster.KeyRead)
	}
	e := cluster.Event{At: c.At, Action: c.Action, App: c.App, Target: oneLine(c.Target), Text: c.Text, Args: c.Args}
	noteReset(d, &e)
	c.event(d, e)
	return Outcome{}, nil
}

const (
	// maxText bounds one line of the audit, in bytes.
	maxText = 300
	// maxFailure bounds a deployment's failure, which may explain node by node.
	maxFailure = 4000
)

// oneLine makes s safe for one line of a terminal. It replaces control characters with spaces, and truncates to
// maxText.
func oneLine(s string) string { return clip(s, maxText) }

// clip is like oneLine, with the given limit in bytes.
func clip(s string, limit int) string {
	s = strings.ToValidUTF8(s, "?")
	s = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, s)
	s = strings.TrimSpace(s)
	if len(s) <= limit {
		return s
	}
	cut := limit - len("…")
	for !utf8.RuneStart(s[cut]) {
		cut--
	}
	return s[:cut] + "…"
}
