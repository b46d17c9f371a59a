package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Role is a level of permissions. Higher roles include lower ones.
type Role uint8

const (
	RoleNone      Role = iota
	RoleVisitor        // open apps that require sign-in, and see nothing else
	RoleViewer         // see everything but config values, logs and shells
	RoleDeveloper      // deploy, scale, restart, change config, domains and volumes, read logs, run commands
	RoleOperator       // destroy apps and volumes, and manage nodes, certificates, alerts and drains
	RoleOwner          // manage users, other users' tokens, servers and backups
	rolesEnd           // keep last
)

var roleNames = []string{"none", "visitor", "viewer", "developer", "operator", "owner"}

func (r Role) String() string                { return enumName(roleNames, r) }
func (r Role) MarshalText() ([]byte, error)  { return []byte(r.String()), nil }
func (r *Role) UnmarshalText(b []byte) error { return enumParse("role", roleNames, r, b) }

// storedRoles has the roles by their stored numbers, which never change. In memory, roles are numbered by rank.
var storedRoles = []Role{RoleNone, RoleViewer, RoleDeveloper, RoleOperator, RoleOwner, RoleVisitor}

// cborUint8 is the CBOR header of a one-byte unsigned integer. Lower numbers are encoded as themselves (RFC 8949, 3).
const cborUint8 = 24

// MarshalCBOR encodes the stored number of r. An unknown role keeps its number, and validation refuses it.
func (r Role) MarshalCBOR() ([]byte, error) {
	switch {
	case r < rolesEnd:
		return []byte{byte(slices.Index(storedRoles, r))}, nil
	case r < cborUint8:
		return []byte{byte(r)}, nil
	}
	return []byte{cborUint8, byte(r)}, nil
}

// UnmarshalCBOR decodes the result of MarshalCBOR.
func (r *Role) UnmarshalCBOR(b []byte) error {
	if valid := len(b) == 1 && b[0] < cborUint8 || len(b) == 2 && b[0] == cborUint8; !valid {
		return fmt.Errorf("decode role: %x is not a number below 256", b)
	}
	if *r = Role(b[len(b)-1]); *r < rolesEnd {
		*r = storedRoles[*r]
	}
	return nil
}

// Role returns the role of a token of scope s that belongs to no user.
func (s Scope) Role() Role {
	switch s {
	case ScopeRead:
		return RoleViewer
	case ScopeDeploy:
		return RoleDeveloper
	case ScopeAdmin:
		return RoleOwner
	}
	return RoleNone
}

// Scope returns the highest scope that allows no more than r.
func (r Role) Scope() Scope {
	s := ScopeAdmin
	for s.Role() > r {
		s--
	}
	return s
}

// Rights are a cluster-wide role, and higher roles in individual apps.
type Rights struct {
	Role Role `json:"role"`
	// Apps has only roles above Role.
	Apps map[AppName]Role `json:"apps,omitempty"`
	// Projects is derived from Project.Roles, and is not stored.
	Projects map[ProjectName]Role `json:"projects,omitempty" cbor:"-"`
}

// InProject returns the role in a project.
func (r Rights) InProject(name ProjectName) Role { return max(r.Role, r.Projects[name]) }

// ScopeRights returns the rights of a token that belongs to no user. Empty apps means all apps.
func ScopeRights(s Scope, apps []AppName) Rights {
	if len(apps) == 0 {
		return Rights{Role: s.Role()}
	}
	r := Rights{Apps: map[AppName]Role{}}
	for _, app := range apps {
		r.Apps[app] = s.Role()
	}
	return r
}

// In returns the role in app, or the cluster-wide role if app is "".
func (r Rights) In(app AppName) Role { return max(r.Role, r.Apps[app]) }

// Highest returns the highest role that r has anywhere.
func (r Rights) Highest() Role {
	highest := r.Role
	for _, role := range r.Apps { // the maximum: order does not matter
		highest = max(highest, role)
	}
	for _, role := range r.Projects { // likewise: order does not matter
		highest = max(highest, role)
	}
	return highest
}

// Where returns the apps in which r has at least the given role, sorted. If r has it cluster-wide, Where returns nil
// and true.
func (r Rights) Where(role Role) (apps []AppName, everywhere bool) {
	if r.Role >= role {
		return nil, true
	}
	for _, app := range slices.Sorted(maps.Keys(r.Apps)) {
		if r.Apps[app] >= role {
			apps = append(apps, app)
		}
	}
	return apps, false
}

// Covers reports whether r allows everything that o does.
func (r Rights) Covers(o Rights) bool {
	if o.Role > r.Role {
		return false
	}
	for app, role := range o.Apps { // all of them: order does not matter
		if role > r.In(app) {
			return false
		}
	}
	for name, role := range o.Projects { // likewise: order does not matter
		if role > r.InProject(name) {
			return false
		}
	}
	return true
}

// Within returns the rights that r and o have in common.
func (r Rights) Within(o Rights) Rights {
	both := Rights{Role: min(r.Role, o.Role)}
	for _, one := range []Rights{r, o} {
		for app := range one.Apps { // each app is independent: order does not matter
			if role := min(r.In(app), o.In(app)); role > both.Role {
				if both.Apps == nil {
					both.Apps = map[AppName]Role{}
				}
				both.Apps[app] = role
			}
		}
		for name := range one.Projects { // likewise: order does not matter
			if role := min(r.InProject(name), o.InProject(name)); role > both.Role {
				both.Projects = CloneConfig(both.Projects)
				both.Projects[name] = role
			}
		}
	}
	return both
}

// With returns r with the given role in app. RoleNone removes the app's role.
func (r Rights) With(app AppName, role Role) Rights {
	apps := CloneConfig(r.Apps)
	delete(apps, app)
	if role > r.Role {
		apps[app] = role
	}
	if len(apps) == 0 {
		apps = nil
	}
	return Rights{Role: r.Role, Apps: apps, Projects: r.Projects}
}

// Scope expresses r as a token scope and a list of apps, for clients that do not know roles. An empty list means all
// apps. The result never allows more than r.
func (r Rights) Scope() (Scope, []AppName) {
	apps, _ := r.Where(RoleViewer) // no scope stands for a visitor
	if len(apps) == 0 {
		return r.Role.Scope(), nil
	}
	least := RoleOwner
	for _, app := range apps {
		least = min(least, r.Apps[app])
	}
	return least.Scope(), apps
}

// String formats r as in "viewer; developer in blog, shop".
func (r Rights) String() string {
	var parts []string
	if r.Role > RoleNone || len(r.Apps)+len(r.Projects) == 0 {
		parts = append(parts, r.Role.String())
	}
	for role := RoleOwner; role > RoleNone; role-- {
		var in []string
		for _, name := range slices.Sorted(maps.Keys(r.Projects)) {
			if r.Projects[name] == role {
				in = append(in, "project "+string(name))
			}
		}
		for _, app := range slices.Sorted(maps.Keys(r.Apps)) {
			if r.Apps[app] == role {
				in = append(in, string(app))
			}
		}
		if len(in) > 0 {
			parts = append(parts, fmt.Sprintf("%s in %s", role, strings.Join(in, ", ")))
		}
	}
	return strings.Join(parts, "; ")
}

// Validate checks that all roles and app names are valid.
func (r Rights) Validate() error {
	if err := r.Role.validate(); err != nil {
		return err
	}
	for _, app := range slices.Sorted(maps.Keys(r.Apps)) {
		if err := app.Validate(); err != nil {
			return err
		}
		if err := r.Apps[app].validate(); err != nil {
			return err
		}
	}
	return nil
}

func (r Role) validate() error {
	if r >= rolesEnd {
		return Invalid("role", "unknown role %s", r).Because("valid values: %s", strings.Join(roleNames[1:], ", "))
	}
	return nil
}
