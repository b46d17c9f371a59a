package services

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster"
)

// Setting describes a setting of a database server that users can change.
type Setting struct {
	// Type is integer, number, size or time, from Min to Max; zone; list or flags, which combine Values with or without
	// commas; or "". Each of Values is valid for every type.
	Type, Min, Max string
	Values         []string
	// Share limits a size to a percentage of the plan's memory, unless it is 0.
	Share int64
	// Restarts is set if the server gets the setting only when it starts.
	Restarts bool
	// StandbyNeeds is set if a standby does not run with a lower value than its primary's.
	StandbyNeeds bool
	// Default is for a server that cannot reset a setting.
	Default string
}

// Allowed describes the valid values: "64kB to 1GB, or -1".
func (s Setting) Allowed() string {
	values := strings.Join(s.Values, ", ")
	switch {
	case s.Type == "":
		return values
	case s.Type == "zone":
		return "a time zone such as Europe/Berlin"
	case s.Type == "list":
		return "a list of " + values
	case s.Type == "flags":
		return "any of the characters " + strings.Join(s.Values, "")
	case s.Share != 0:
		return fmt.Sprintf("%s to %d%% of the memory", s.Min, s.Share)
	case values != "":
		return fmt.Sprintf("%s to %s, or %s", s.Min, s.Max, values)
	}
	return s.Min + " to " + s.Max
}

var (
	// Postgres would read a leading zero as octal.
	integerRE = cluster.Pattern(`^(0|-?[1-9]\d{0,9})$`)
	numberRE  = cluster.Pattern(`^\d{1,10}(\.\d{1,9})?$`)
	timeRE    = cluster.Pattern(`^[1-9]\d{0,9}(ms|s|min|h)$`)
	zoneRE    = cluster.Pattern(`^(UTC|[A-Z]\w+(/[\w+-]+){1,2})$`)
)

// normalize returns a valid value in the form that is stored.
func (s Setting) normalize(value string) (_ string, valid bool) {
	if len(value) > 2 && value[0] == '\'' && value[len(value)-1] == '\'' { // as in postgresql.conf
		value = value[1 : len(value)-1]
	}
	switch s.Type {
	case "zone":
		if !zoneRE().MatchString(value) {
			return "", false
		}
		_, err := time.LoadLocation(value)
		return value, err == nil
	case "flags":
		return value, value != "" && len(value) <= len(s.Values) && strings.Trim(value, strings.Join(s.Values, "")) == ""
	case "list":
		items := strings.Split(strings.ToUpper(strings.ReplaceAll(value, " ", "")), ",")
		items = slices.Compact(slices.Sorted(slices.Values(items)))
		return strings.Join(items, ","), !slices.ContainsFunc(items, func(item string) bool { return !slices.Contains(s.Values, item) })
	}
	synonym := map[string]string{"true": "on", "false": "off"}[value] // the booleans of a Compose file
	if i := slices.IndexFunc(s.Values, func(v string) bool { return strings.EqualFold(v, value) || v == synonym }); i >= 0 {
		return s.Values[i], true
	}
	n, valid := s.amount(value)
	least, _ := s.amount(s.Min)
	most, _ := s.amount(s.Max)
	if s.Type == "size" {
		value = formatSize(int64(n))
	}
	return value, valid && n >= least && n <= most
}

// amount parses a value of a type with a range.
func (s Setting) amount(value string) (_ float64, valid bool) {
	switch {
	case s.Type == "size":
		bytes, ok := cluster.ParseBytes(value)
		return float64(bytes), ok
	case s.Type == "time" && timeRE().MatchString(value):
		d, err := time.ParseDuration(strings.TrimSuffix(value, "in"))
		return float64(d), err == nil
	case s.Type == "integer" && integerRE().MatchString(value), s.Type == "number" && numberRE().MatchString(value):
		n, err := strconv.ParseFloat(value, 64)
		return n, err == nil
	}
	return 0, false
}

// formatSize rounds down to kB, or to MB from 1 GB on.
func formatSize(bytes int64) string {
	switch kib, mib := bytes>>10, bytes>>20; {
	case mib >= 1024 && mib%1024 == 0:
		return fmt.Sprintf("%dGB", mib>>10)
	case mib >= 1024 || kib%1024 == 0:
		return fmt.Sprintf("%dMB", mib)
	default:
		return fmt.Sprintf("%dkB", kib)
	}
}

func (s Setting) fits(value string, plan Plan) bool {
	bytes, _ := s.amount(value)
	return s.Share == 0 || int64(bytes) <= plan.MemoryBytes*s.Share/100
}
