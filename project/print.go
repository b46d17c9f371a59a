package project

import (
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster/effect"
	"paas/project/compose"
)

var marks = map[string]string{"add": "+", "create": "+", "change": "~", "update": "~", "remove": "-", "destroy": "-", "orphan": "?"}

// PrintPlan formats a plan line by line, the verdict last. Its texts come from a file, so line must make them printable.
func PrintPlan(line func(format string, args ...any), plan *api.ProjectPlan, files []compose.LocalFile) {
	printNotes(line, "Notes:", plan.Notes)
	printNotes(line, "Refused:", plan.Refusals)
	if len(plan.Refusals) > 0 {
		return
	}
	printLocalFiles(line, plan, files)
	counts := map[api.PlanAction]int{}
	for _, s := range plan.Services {
		counts[s.Action]++
		if s.Action == api.ActionKeep {
			continue
		}
		line("%s %s (app %s): %s", marks[string(s.Action)], s.Service, s.App, headline(s))
		for _, c := range s.Changes {
			line("    %s %-12s %s", marks[c.Op], c.Subject, c.Text)
		}
	}
	printAddresses(line, plan)
	printEffects(line, plan)
	if counts[api.ActionKeep] < len(plan.Services) {
		line("")
	}
	if plan.Changed() && plan.Parent != "" {
		line("%s is an environment of %s, whose roles apply to it.", plan.Project, plan.Parent)
	}
	if plan.Changed() {
		line("Plan %s for project %s: %d to create, %d to update, %d to destroy, %d unchanged.", plan.ID, plan.Project,
			counts[api.ActionCreate], counts[api.ActionUpdate], counts[api.ActionDestroy], counts[api.ActionKeep])
	} else {
		line("No changes: project %s matches the file.", plan.Project)
	}
	if v := plan.Verdict; v != nil {
		for _, u := range v.Unplaced {
			line("No room for %s.%d of %s: %s", u.Type, u.Slot, u.App, strings.Join(u.Reasons, "; "))
		}
		line("%s", Verdict(v))
	}
}

func printEffects(line func(string, ...any), plan *api.ProjectPlan) {
	if risks := api.Risks(plan.Effects, plan.Moves); risks != nil {
		line("")
		line("Risky effects:")
		for _, text := range risks {
			line("  ! %s", text)
		}
	}
	if plan.Effects.OfKind(effect.MovesData) != nil {
		line("  No data is copied. To stay with the data in use, name it in volumes or x-paas.links.")
	}
}

func printLocalFiles(line func(string, ...any), plan *api.ProjectPlan, files []compose.LocalFile) {
	if len(files) == 0 || !plan.Changed() {
		return
	}
	line("Local files:")
	for _, f := range files {
		line("  %s → %s", f.Path, strings.TrimPrefix(f.Service+": "+f.Use, ": "))
	}
	line("")
}

func headline(s api.ServicePlan) string {
	switch {
	case s.Action == api.ActionOrphan:
		return "not in the file; kept unless you pass --prune"
	case s.Downtime:
		return "update, restart with downtime"
	case s.Restart:
		return "update, rolling restart"
	}
	return string(s.Action)
}

// printNotes prints each remark once, with all the places that it applies to.
func printNotes(line func(string, ...any), title string, notes []api.PlanNote) {
	if len(notes) == 0 {
		return
	}
	line("%s", title)
	for notes = slices.Clone(notes); len(notes) > 0; {
		first := notes[0]
		var others []string
		notes = slices.DeleteFunc(notes, func(n api.PlanNote) bool {
			same := n.Key == first.Key && n.Text == first.Text && n.Hint == first.Hint
			if same && n.Service != first.Service && !slices.Contains(others, n.Service) {
				others = append(others, n.Service)
			}
			return same
		})
		if len(others) > 0 {
			first.Text += " (also in " + strings.Join(others, ", ") + ")"
		}
		line("  %s", strings.TrimPrefix(Place(first)+": "+first.Text, ": "))
		if first.Hint != "" {
			for hint := range strings.SplitSeq(first.Hint, "\n") {
				line("      %s", hint)
			}
		}
	}
	line("")
}

// printAddresses lists the addresses that become reachable, with the public ones first.
func printAddresses(line func(format string, args ...any), plan *api.ProjectPlan) {
	public, restricted := []string{"Becomes public:"}, []string{"Becomes reachable with restrictions:"}
	for _, s := range plan.Services {
		for _, address := range s.Public {
			if by := s.Restricted[address]; by != "" {
				restricted = append(restricted, fmt.Sprintf("  %s → %s, behind %s", address, s.Service, by))
			} else {
				public = append(public, fmt.Sprintf("  %s → %s", address, s.Service))
			}
		}
	}
	for _, list := range [][]string{public, restricted} {
		if len(list) > 1 {
			for _, text := range slices.Insert(list, 0, "") {
				line("%s", text)
			}
		}
	}
}
