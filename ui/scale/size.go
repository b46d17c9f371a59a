package scale

import (
	"cmp"
	"context"
	"math"
	"strconv"

	"paas/api"
	"paas/api/sizing"
	"paas/cluster"
	"paas/ui/web"
)

// sizeField is a field of the form for the size of a process type.
type sizeField struct{ Name, Label, Unit, Value, Placeholder string }

// sizeFields returns a field for each of m.Sizes.
func sizeFields(m cluster.ManualSettings) (all []sizeField) {
	labels := map[string]string{"memory": "Memory", "reservation": "Reservation", "cpu": "CPU reservation", "cpu_limit": "CPU limit",
		"swap": "Swap", "restart_above": "Restart above"}
	for _, s := range m.Sizes() {
		f := sizeField{Name: s.Name, Label: labels[s.Name], Unit: "MiB", Placeholder: "none"}
		if s.Cores {
			f.Unit = "cores"
		} else if s.Value == &m.ReservedBytes {
			f.Placeholder = "all"
		}
		if *s.Value != 0 {
			f.Value = strconv.FormatFloat(float64(*s.Value)/unitOf(s), 'f', -1, 64)
		}
		all = append(all, f)
	}
	return all
}

func unitOf(s cluster.Size) float64 {
	if s.Cores {
		return 1000
	}
	return 1 << 20
}

// sizeSection is the part of a process type's page about its size.
type sizeSection struct {
	Fields []sizeField
	// Suggestion is nil without measurements, and Suggested has its change.
	Suggestion *sizing.Suggestion
	Suggested  []sizeField
}

func sizeOf(ctx context.Context, v *web.Visit, a *api.AppInfo, list *api.ProcessList, t cluster.ProcessType) sizeSection {
	size := list.Processes[t].Size()
	if size.ReservedBytes == size.MemoryBytes {
		size.ReservedBytes = 0
	}
	section := sizeSection{Fields: sizeFields(size)}
	all, _ := sizing.Suggest(ctx, v.API, list) // the charts report a missing metrics store
	for _, s := range all {
		if s.Type == t && a.Service == nil {
			section.Suggestion, section.Suggested = &s, sizeFields(s.Change.Settings())
		}
	}
	return section
}

func resize(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	return adjust(ctx, v, f, api.Resize(editedSizes(f)))
}

// editedSizes returns the fields that the user has changed, so that the others keep following the app's source.
func editedSizes(f *web.Form) cluster.ManualSettings {
	var m, entered cluster.ManualSettings
	fields := sizeFields(m)
	for i, s := range m.Sizes() {
		if _, err := strconv.ParseFloat(cmp.Or(f.Text(s.Name), "0"), 64); err != nil && !s.Cores {
			f.Reject(fields[i].Label, "a number of MiB without a unit, such as 1024")
			continue
		}
		n := int64(math.Round(min(f.Float(s.Name, fields[i].Label), 1<<30) * unitOf(s)))
		*entered.Sizes()[i].Value = n
		switch {
		case f.Text(s.Name) == f.Text("old-"+s.Name):
		case n == 0 && s.Optional:
			*s.Value = cluster.Off
		case n == 0 && s.Value == &m.ReservedBytes:
			m.MemoryBytes = entered.MemoryBytes
		case n <= 0 && s.Cores:
			f.Reject(fields[i].Label, "a number of cores, such as 0.5")
		case n < 8<<20 && !s.Cores:
			f.Reject(fields[i].Label, "at least 8 MiB")
		default:
			*s.Value = n
		}
	}
	if m.MemoryBytes != 0 { // alone, it would replace the reservation that the form shows
		m.ReservedBytes = cmp.Or(m.ReservedBytes, min(entered.ReservedBytes, m.MemoryBytes))
	}
	return m
}
