package logdrain

import (
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
)

// Line is a log line with the labels of its source.
type Line struct {
	Labels []string // name, value, name, value…
	logline.Entry
}

// bytes estimates the memory that l uses.
func (l *Line) bytes() int {
	n := 120 + len(l.Text)
	for _, f := range l.Fields {
		n += len(f) + 16
	}
	return n
}

// at returns the timestamp of l.
func (l *Line) at() time.Time { return time.Unix(0, l.At).UTC() }

// each calls do for the non-empty labels of l, then for its fields.
func (l *Line) each(do func(name, value string)) {
	for _, pairs := range [][]string{l.Labels, l.Fields} {
		for i := 0; i+1 < len(pairs); i += 2 {
			if pairs[i+1] != "" && pairs[i] != "container" { // container IDs are internal to the node
				do(pairs[i], pairs[i+1])
			}
		}
	}
}

// label returns the value of a label or field, or "".
func (l *Line) label(name string) (value string) {
	l.each(func(k, v string) {
		if k == name {
			value = v
		}
	})
	return value
}

// Log returns l in the form that "paas logs --json" prints.
func (l *Line) Log() mesh.LogLine {
	out := mesh.LogLine{At: l.at(), Text: l.Text}
	l.each(func(name, value string) {
		switch name {
		case "app":
			out.App = cluster.AppName(value)
		case "instance":
			out.Instance = value
		case "source":
			out.Source = value
		case "release":
			out.Release = value
		case "level":
			out.Level = value
		case "node":
			out.Node = value
		case "stream":
			out.Stderr = value == "stderr"
		case "process": // the instance name includes it
		default:
			if out.Fields == nil {
				out.Fields = map[string]string{}
			}
			out.Fields[name] = value
		}
	})
	return out
}
