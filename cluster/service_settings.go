package cluster

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// StartSettingPrefix precedes NAME=VALUE in the arguments of a database's command.
const StartSettingPrefix = "set:"

var (
	settingNameRE = Pattern(`^[A-Za-z][\w.-]{0,62}$`)
	// settingValueRE has no quotes, backslashes or line breaks, so a value cannot leave its place in a configuration file.
	settingValueRE = Pattern(`^[\w .,:/+$-]{1,500}$`)
)

// AllSettings returns a new map with Settings and StartSettings.
func (s Service) AllSettings() map[string]string {
	all := map[string]string{}
	maps.Copy(all, s.Settings)
	maps.Copy(all, s.StartSettings)
	return all
}

// ValidateSettings checks the syntax of the settings. Package services checks their meaning.
func (s Service) ValidateSettings() error {
	all := s.AllSettings()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !settingNameRE().MatchString(name) || !settingValueRE().MatchString(all[name]) {
			return Invalid("service", "setting %s is not valid", Quote(name)).WithFix("list the settings", "paas databases config NAME --all")
		}
	}
	return nil
}

// InRelease returns s with the StartSettings of r.
func (s Service) InRelease(r *Release) Service {
	s.StartSettings = nil
	for _, arg := range r.Processes[s.Process()].Command {
		if assignment, ok := strings.CutPrefix(arg, StartSettingPrefix); ok {
			if s.StartSettings == nil {
				s.StartSettings = map[string]string{}
			}
			name, value, _ := strings.Cut(assignment, "=")
			s.StartSettings[name] = value
		}
	}
	return s
}

// SettingChanges returns a line like "work_mem: default → 16MB" for each setting that differs in next, sorted.
func (s Service) SettingChanges(next Service) (lines []string) {
	was, now, both := s.AllSettings(), next.AllSettings(), s.AllSettings()
	maps.Copy(both, now)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		if was[name] != now[name] {
			lines = append(lines, name+": "+cmp.Or(was[name], "default")+" → "+cmp.Or(now[name], "default"))
		}
	}
	return lines
}
