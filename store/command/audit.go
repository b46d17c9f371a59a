package command

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"paas/cluster"
)

var actionRE = cluster.Pattern(`^[a-z]{1,30}\.[a-z]{1,30}$`)

// Audit records an action that changes no state but must be traceable, such as revealing a config value or opening a
// shell. Text must not hold a secret.
type Audit struct {
	By
	Action string // dotted: "config.revealed"
	App    cluster.AppName
	Target string
	Text   string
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
	c.event(d, cluster.Event{Action: c.Action, App: c.App, Target: oneLine(c.Target), Text: c.Text})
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

// releasedText returns the wording that released versions store for text, if the cluster may still have such servers or
// the log entry is from one. Text that apply writes is part of the state, so it must be the same on every server, and
// replaying an old log must not change old events. action is the event's action.
func releasedText(s *cluster.State, action, text string) string {
	if s.Settings().FeatureLevel >= cluster.LevelRecovery {
		return text
	}
	for _, r := range rewordings {
		if strings.HasPrefix(action, r.action) {
			text = r.undo(text)
		}
	}
	return text
}

// rewording pairs a phrase with its released form. Each * stands for any text, in the same order in both.
type rewording struct{ action, current, released string }

// undo replaces the first occurrence of the current phrase in text.
func (r rewording) undo(text string) string {
	released, out, rest := strings.Split(r.released, "*"), "", text
	for i, part := range strings.Split(r.current, "*") {
		before, after, found := strings.Cut(rest, part)
		if !found {
			return text
		}
		if part == "" { // a trailing * takes the rest
			before, after = rest, ""
		}
		out, rest = out+before+released[i], after
	}
	return out + rest
}

// noCanary is the action for the reason in Deployment.Canary, which is not an event.
const noCanary = "no-canary"

// rewordings lists the phrases that changed after feature level 3, by a prefix of the event's action. Add a row when
// you reword text that apply stores. Once level 4 is released, new rows need a level of their own.
var rewordings = []rewording{
	{"alert.ended", "resolved: ", "over: "},
	{"alert.set", " set with query: ", " fires for: "},
	{"alert.target", "notification channel * set (", "* is told of alerts ("},
	{"alert.", " is no longer a notification channel", " is told of alerts no more"},
	{"alert.silenced", " silenced until ", " is silent until "},
	{"alert.silenced", " is no longer silenced", " is silent no more"},
	{"app.updated", "deploy branches set to main and master", "pushes to main and master deploy"},
	{"app.updated", "deploy branch set to *", "pushes to * deploy"},
	{"app.updated", "app directory unset", "no folder of the source tree is set"},
	{"app.updated", "app directory set to *", "folder * of the source tree is built"},
	{"autoscale.set", "autoscaling of * set: ", "* is scaled by its load: "},
	{"autoscale.ended", "autoscaling of * turned off; it stays at ", "* is scaled by hand and stays at "},
	{"backup.keyed", "encryption key for backups created", "the key for backups of services and volumes was made"},
	{"backup.failed", " failed its restore test: ", " failed its rehearsal: "},
	{"backup.rehearsed", " passed its restore test: ", " passed its rehearsal: "},
	{"backup.expired", "backups of volume * deleted", "the backups of volume * are gone"},
	{"bucket.", "backup bucket removed", "backups are copied to no bucket any more"},
	{"bucket.", "backup bucket set to ", "backups are copied to "},
	{"canary.started", "% of requests until ", " % of the requests until "},
	{"certificate.added", " added, valid until ", " is served, good until "},
	{"certificate.removed", " removed", " is served no more"},
	{"cluster.created", "cluster created with app domain ", "cluster created; apps live under "},
	{"deployment.succeeded", " is live", " serves"},
	{"deployment.failed", " crashed after going live: *; rolled back to *", " did not stay up: *; * serves again"},
	{"dns_account.set", "the wildcard certificate for apps will be ordered through ",
		"one certificate for all names of apps is ordered through "},
	{"dns_account.removed", "DNS account at * removed", "no records are written at * any more"},
	{"drain.added", "logs of ", "lines of "},
	{"drain.removed", "log drain to * removed", "lines are sent to * no more"},
	{"instance.", "; to roll back: paas rollback", "; back to the release before: paas rollback"},
	{"join.", "join token ", "join string "},
	{"link.removed", " unlinked from *", " is not linked to * any more"},
	{"maintenance.", "maintenance mode turned on", "maintenance began: visitors get a page in place of the app"},
	{"maintenance.", "maintenance mode turned off", "maintenance ended: visitors reach the app"},
	{"maintenance.", "maintenance page changed", "visitors get another maintenance page"},
	{noCanary, "the app has no current release", "no release serves yet"},
	{noCanary, "a canary requires a web process in both releases",
		"requests reach web processes only, and there is none in both releases"},
	{noCanary, "no web replica is running to compare it with", "no web replica runs that it could be compared with"},
	{noCanary, "which only one replica can use", "which one replica can use"},
	{"node.joined", ", with join token ", ", with join string "},
	{"node.updated", " updated", " reported itself anew"},
	{"provider.set", "identity provider set to ", "people sign in through "},
	{"provider.set", "users at * get ", "all of * "},
	{"provider.set", "all users get ", "all "},
	{"provider.set", "invited users only", "those who were invited"},
	{"provider.removed", "identity provider removed: ", "people no longer sign in through "},
	{"service.rotated", " was revoked", " is not valid any more"},
	{"service.rotated", " has a new password; the old one is still valid", " has a new password beside the old one"},
	{"token.revoked", " revoked: its app * no longer exists", " revoked: it was for an app * that is gone"},
	{"token.expired", " expired and was deleted", " expired and is forgotten"},
	{"traffic.set", " has no traffic rules in paas.toml", " has no rules in paas.toml"},
	{"upgrade.begun", " is replicating from ", " copies "},
	{"upgrade.ended", "replication between * stopped", "* do not follow each other any more"},
	{"upgrade.switched", " now serves the apps of *, which replicates from it", " serves the apps of *, which follows it"},
	{"user.login", " signed in ", " logged in "},
	{"user.named", " has a new full name: ", " is called "},
	{"user.passkey", " added a passkey: ", " has a new passkey: "},
	{"user.passkey", " removed passkey *", " has the passkey * no more"},
	{"user.reset", " was reset: password, two-factor authentication, passkeys and browser sessions removed; tokens kept",
		" has no password, second factor and passkey any more, and is logged out of all browsers; tokens stay"},
	{"user.second_factor", "turned on two-factor authentication", "has a second factor: codes of an app"},
	{"user.second_factor", "turned off two-factor authentication", "has no second factor any more"},
	{"user.unlinked", " was unlinked from the identity provider", " is linked to no account at the identity provider any more"},
	{"volume.detached", "; its data is kept", "; its data stays"},
	{"volume.destroyed", "; its data remains on node *, which has left the cluster",
		"; what node * has of it stays there: the node is no member any more"},
	{"volume.moved", "; its old data is kept in volume ", "; its old data stays in volume "},
	{"volume.removed", "data of volume * deleted", "the data of volume * is gone"},
}
