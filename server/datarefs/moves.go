package datarefs

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

// otherDatabase stands for a value that refers to no managed database.
const otherDatabase = "another database"

// unmanagedDatabase stands for the URL of a database that paas does not manage. In uses, its host and path follow, which
// a preview must not show.
const unmanagedDatabase = "an unmanaged database"

const databaseSchemes = `(?:postg|mysql|mariadb|redis|valkey|mongodb|sqlserver|mssql)[a-z0-9+]*://`

var databaseURLRE = cluster.Pattern(`^(?:jdbc:)?` + databaseSchemes + `(?:.*@)?([^?;]*)`)

func withoutAddress(data string) string {
	if strings.HasPrefix(data, unmanagedDatabase) {
		return unmanagedDatabase
	}
	return data
}

// uses maps variables or paths to the data that they refer to, which is "" for none.
type uses map[string]string

func (u uses) has(data string) bool { return slices.Contains(slices.Collect(maps.Values(u)), data) }

// Moves compares the app's current release with next, of which it reads Config, Files and Mounts. Mounts is nil if they
// do not change. An app that has never been live has no moves.
func (r *Resolver) Moves(next *cluster.Release) ([]api.DataMove, error) {
	current, _ := r.st.Release(r.app.Name, r.app.Current)
	if current == nil {
		return nil, nil
	}
	before, err := r.databases(current)
	if err != nil {
		return nil, err
	}
	after, err := r.databases(next)
	if err != nil {
		return nil, err
	}
	return append(compare(r.app.Name, before, after), VolumeMoves(r.st, r.app.Name, next.Mounts)...), nil
}

// databases returns the databases in the variables and files of a release.
func (r *Resolver) databases(release *cluster.Release) (uses, error) {
	values, err := r.valuesOf(release)
	all := uses{}
	for key, value := range values {
		url := databaseURLRE().FindStringSubmatch(value.Text().Reveal())
		if all[key] = r.database(value); all[key] == "" && url != nil {
			all[key] = unmanagedDatabase + url[1]
		}
	}
	return all, err
}

// VolumeMoves compares the mounts of an app with next, which is nil if they do not change. It ignores the replacement of
// a volume that has never been used.
func VolumeMoves(st *cluster.State, app cluster.AppName, next *cluster.MountSet) []api.DataMove {
	if next == nil {
		return nil
	}
	now := slices.DeleteFunc(st.MountSetOf(app).All, func(m cluster.ServiceMount) bool {
		v := st.VolumeMountedBy(app, m.Volume)
		return v != nil && !v.Written
	})
	return compare(app, volumes(st, app, now), volumes(st, app, next.All))
}

func volumes(st *cluster.State, app cluster.AppName, mounts []cluster.ServiceMount) uses {
	all := uses{}
	for v := range st.Volumes() {
		for _, m := range mounts {
			if m.Volume != v.ID {
				continue
			}
			name := "volume " + string(v.Name)
			if v.App != app {
				name += " of " + string(v.App)
			}
			if other := all[m.Path]; other != "" && !strings.HasSuffix(other, name) { // of another process type
				name = other + " and " + name
			}
			all[m.Path] = name
		}
	}
	return all
}

// compare returns the places at which the data changes. Data that is dropped while new data appears at another place is
// a move too, but adding or dropping alone is not.
func compare(app cluster.AppName, before, after uses) (moves []api.DataMove) {
	var added []string
	for _, at := range slices.Sorted(maps.Keys(after)) {
		if data := after[at]; before[at] == "" && data != "" && !before.has(data) {
			added = append(added, fmt.Sprintf("%s at %s", withoutAddress(data), at))
		}
	}
	for _, at := range slices.Sorted(maps.Keys(before)) {
		from := before[at]
		to, stays := after[at]
		switch {
		case from == "" || from == to:
		case stays:
			if to == "" || withoutAddress(to) == unmanagedDatabase {
				to = otherDatabase
			}
			moves = append(moves, api.DataMove{App: app, At: at, From: withoutAddress(from), To: to})
		case !after.has(from) && len(added) > 0:
			moves = append(moves, api.DataMove{App: app, At: at, From: withoutAddress(from), To: added[0]})
		}
	}
	return moves
}

// Unconfirmed returns the error for moves that the user has not confirmed. command is the one that confirms them.
func Unconfirmed(moves []api.DataMove, command string) error {
	return cluster.Conflict("data_move", "nothing was changed").Because("%s", api.DescribeMoves(moves)).
		WithHint("if that is intended, confirm it: " + command)
}
