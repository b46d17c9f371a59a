package logs

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/logline"
	"paas/ui/chart"
)

// ModeLogsQL is the search mode in which the text is a query. By default it is a substring.
const ModeLogsQL = "logsql"

// Search holds the search parameters in the page's URL.
type Search struct {
	Words, Mode                            string
	Source, Level, Process, Release, Since string
	Field                                  string // NAME=VALUE
	At                                     string // the line that a link points to
	App                                    string // limits the logs of a project
}

// SearchOf reads the search from the query of a URL.
func SearchOf(q url.Values) Search {
	get := func(name string) string { return strings.TrimSpace(q.Get(name)) }
	return Search{Words: get("q"), Mode: get("mode"), Source: get("source"), Level: get("level"), Process: get("process"),
		Release: get("release"), Field: get("field"), Since: cmp.Or(get("since"), "1h"), At: get("at"), App: get("app")}
}

// Query encodes s as a URL query.
func (s Search) Query() string {
	q := url.Values{}
	for k, v := range map[string]string{"q": s.Words, "mode": s.Mode, "source": s.Source, "level": s.Level, "process": s.Process,
		"release": s.Release, "field": s.Field, "since": s.Since, "at": s.At, "app": s.App} {
		if v != "" {
			q.Set(k, v)
		}
	}
	return q.Encode()
}

// needsStore reports whether s has a filter that the replicas' own logs do not support.
func (s Search) needsStore() bool { return s.Words+s.Source+s.Level+s.Release+s.Field != "" }

// Request converts s to an API request.
func (s Search) Request(apps []cluster.AppName, now time.Time, last int) (q logline.Search, err error) {
	period := chart.PeriodOf(s.Since, now)
	q = logline.Search{Apps: apps, Level: s.Level, Since: period.From, Last: last}
	if period.Fixed {
		q.Until = period.To
	}
	switch source := cmp.Or(cluster.LogSource(s.Source), cluster.LogSourceApp); source {
	case cluster.LogSourceApp, cluster.LogSourceRouter, cluster.LogSourceBuild, cluster.LogSourcePlatform:
		q.Sources = []cluster.LogSource{source}
	case "all":
	default:
		return q, cluster.Invalid("source", "unknown log source %.20q", source)
	}
	if process, _, one := strings.Cut(s.Process, "."); one {
		q.Instance = s.Process
	} else {
		q.Process = cluster.ProcessType(process)
	}
	if at, err := time.Parse(time.RFC3339Nano, s.At); err == nil { // show the context of a line
		q.Since, q.Until = at.Add(-time.Minute), at.Add(time.Minute)
	}
	if s.Release != "" {
		if q.Release, err = cluster.ParseReleaseVersion(s.Release); err != nil {
			return q, err
		}
	}
	q.Grep, q.Query, err = s.textFilters()
	return q, err
}

// textFilters returns the regular expression and the LogsQL query for the search text and the field.
func (s Search) textFilters() (grep, query string, err error) {
	if s.Mode == ModeLogsQL {
		query = s.Words
	} else if s.Words != "" {
		grep = "(?i)" + regexp.QuoteMeta(s.Words)
	}
	if s.Field == "" {
		return grep, query, nil
	}
	name, value, ok := strings.Cut(s.Field, "=")
	if name, value = strings.TrimSpace(name), strings.TrimSpace(value); !ok || name == "" {
		return "", "", cluster.Invalid("query", "the field filter is not valid").Because("it must be NAME=VALUE, such as status=500")
	}
	inJSON := fmt.Sprintf(`"%s"\s*:\s*(%s|%s)\s*[,}]`, regexp.QuoteMeta(name), regexp.QuoteMeta(strconv.Quote(value)), regexp.QuoteMeta(value))
	if s.Mode == ModeLogsQL { // the query may have pipes, so it cannot be extended
		return inJSON, query, nil
	}
	return grep, fmt.Sprintf("%q:=%q OR _msg:~%q", name, value, inJSON), nil
}

// logsCommand returns the command that makes the same search.
func logsCommand(q logline.Search, period chart.Period) string {
	command := fmt.Sprintf("paas logs -a %s %s", strings.Join(format.Strings(q.Apps), ","), period.Flags())
	for _, source := range q.Sources {
		command += " --source " + string(source)
	}
	if q.Release != 0 {
		command += " --release " + q.Release.String()
	}
	for _, flag := range [][2]string{{"process", string(q.Process)}, {"instance", q.Instance}, {"level", q.Level},
		{"grep", q.Grep}, {"query", q.Query}} {
		if flag[1] != "" {
			command += " --" + flag[0] + " " + format.ShellQuote(flag[1])
		}
	}
	return command
}

// OneOffs is the process type under which the logs of one-off commands are stored.
const OneOffs cluster.ProcessType = "run"
