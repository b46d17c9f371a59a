package cluster

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"time"
)

// AppID identifies an app. It survives a rename, and a later app with the same name has another. It has the syntax of
// an AppKey, so it is valid in paths and image names.
type AppID string

// Identity returns the app's ID. Below LevelAppIDs, it returns the ID that the app will get.
func (a *App) Identity() AppID { return cmp.Or(a.ID, AppID(a.Key())) }

// IdentityOf returns the Identity of the named app, or "" if there is none.
func (s *State) IdentityOf(name AppName) AppID {
	if a := s.LookupApp(name); a != nil {
		return a.Identity()
	}
	return ""
}

// NewAppID returns the ID of an app that is created at the given time, or "" below LevelAppIDs.
//
// The log index alone would repeat after a restore, and in another cluster on the same Docker Engine. The number has 15
// digits, so it differs from the index in the key of an older app.
func (d *Draft) NewAppID(name AppName, at time.Time) AppID {
	if !d.s.Supports(LevelAppIDs) {
		return ""
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %d", d.s.settings.ID, d.s.index, at.UnixNano()))
	return AppID(fmt.Sprintf("%s_%d", name, 1e14+binary.BigEndian.Uint64(sum[:])%9e14))
}

// AssignAppIDs migrates the state to LevelAppIDs. An app's key becomes its ID, so that it keeps its build cache and its
// images. Its volumes, backups and tokens are bound to that ID; leftovers of earlier apps get no owner.
func (d *Draft) AssignAppIDs() {
	s := d.State()
	for found := range s.Apps() {
		a := *found
		a.ID, a.Leftovers = a.Identity(), nil
		d.PutApp(a)
	}
	for found := range s.Volumes() {
		if v, app := *found, s.LookupApp(found.App); app != nil && !app.isForeignVolume(found) {
			v.Owner = app.Identity()
			d.PutVolume(v)
		}
	}
	for found := range s.Archives() {
		if x := *found; !s.IsLeftoverArchive(found) {
			x.Owner = s.IdentityOf(x.App)
			d.PutArchive(x)
		}
	}
	for found := range s.Tokens() {
		t := *found
		t.AppIDs = d.State().AppIDs(t.Apps)
		d.PutToken(t)
	}
}

// AppIDs returns the IDs of those of the named apps that have one.
func (s *State) AppIDs(names []AppName) (ids []AppID) {
	for _, name := range names {
		if a := s.LookupApp(name); a != nil && a.ID != "" {
			ids = append(ids, a.ID)
		}
	}
	return ids
}

// ScopeOf returns the scope and the apps of t, without the names that have passed to other apps. The name of a
// destroyed app stays until then, so that the token can still remove the app's volumes.
func (s *State) ScopeOf(t *Token) (Scope, []AppName) {
	if len(t.AppIDs) == 0 {
		return t.Scope, t.Apps
	}
	apps := slices.DeleteFunc(slices.Clone(t.Apps), func(name AppName) bool {
		id := s.IdentityOf(name)
		return id != "" && !slices.Contains(t.AppIDs, id)
	})
	if len(apps) == 0 { // an empty list would mean all apps
		return ScopeNone, nil
	}
	return t.Scope, apps
}
