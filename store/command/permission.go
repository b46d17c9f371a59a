package command

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"

	"paas/cluster"
)

// A Caller is the user or token that asks for a command.
type Caller interface {
	// Need returns an error of KindForbidden unless the caller has role in the app that has this name in s. An empty name
	// means the whole cluster.
	Need(s *cluster.State, role cluster.Role, app cluster.AppName) error
	// NeedProject is Need for a role in a project, its parent, or the whole cluster.
	NeedProject(s *cluster.State, role cluster.Role, project cluster.ProjectName) error
	// Credential returns the caller's user and token. Either may be empty.
	Credential() (cluster.UserName, cluster.TokenID)
	// Restriction returns that of the caller's token.
	Restriction() cluster.Restriction
}

// A rule is the least that a caller needs for a command. A command that implements authorizer can need more.
type rule uint8

const (
	undeclared rule = iota
	// platformOnly allows no caller. It includes logins, which their handlers propose after checking a credential.
	platformOnly
	// byContent leaves the decision to the command's authorize method.
	byContent
	// These need a role in the app that the command's field App or Name holds.
	appDeveloper
	appOperator
	// These need a cluster-wide role.
	clusterDeveloper
	clusterOperator
	clusterOwner
)

// authorizer is a command whose permission depends on its content or on the state. It allows a record that does not
// exist, because apply reports that.
type authorizer interface {
	authorize(p permission) error
}

// Authorize returns an error of KindForbidden if the caller of c may not use that command in s. The store calls it for
// every proposal, before Judge checks the effects. Call it directly before work that precedes the proposal.
func Authorize(s *cluster.State, c Command) error {
	p := permission{state: s, caller: c.by().Caller, restricted: !isRoutine(c)}
	if p.caller == nil {
		return nil
	}
	if r := p.caller.Restriction(); r != "" {
		if what := deniedToAgents(s, c); what != "" {
			return r.Refusal(what)
		}
	}
	if err := p.checkRule(registry[typeOf(c)].rule, c); err != nil {
		return err
	}
	if a, ok := c.(authorizer); ok {
		return a.authorize(p)
	}
	return nil
}

// CheckRules returns an error if a command lacks a usable permission rule. No store opens in that case.
func CheckRules() error {
	var errs []error
	for _, entry := range registry[typeUnknown+1:] {
		errs = append(errs, entry.rule.validate(entry.zero))
	}
	return errors.Join(errs...)
}

func (r rule) validate(c Command) error {
	_, decides := c.(authorizer)
	_, hasApp := appOf(c)
	switch {
	case r == undeclared:
		return fmt.Errorf("command %T declares no permission rule", c)
	case r == byContent && !decides:
		return fmt.Errorf("the permission rule of command %T requires an authorize method", c)
	case (r == appDeveloper || r == appOperator) && !hasApp:
		return fmt.Errorf("the permission rule of command %T requires a field that names the app", c)
	}
	return nil
}

// appOf returns the app that c changes.
func appOf(c Command) (cluster.AppName, bool) {
	for _, field := range []string{"App", "Name"} {
		if v := reflect.Indirect(reflect.ValueOf(c)).FieldByName(field); v.IsValid() {
			return reflect.TypeAssert[cluster.AppName](v)
		}
	}
	return "", false
}

// permission answers questions about one caller in one state.
type permission struct {
	state  *cluster.State
	caller Caller
	// restricted raises the developer role to the operator role in protected projects.
	restricted bool
}

func (p permission) checkRule(r rule, c Command) error {
	app, _ := appOf(c)
	switch r {
	case byContent:
		return nil
	case appDeveloper:
		return p.needDeveloper(app)
	case appOperator:
		return p.need(cluster.RoleOperator, app)
	case clusterDeveloper:
		return cmp.Or(p.needDeveloper(""), p.needDeveloper(app))
	case clusterOperator:
		return p.need(cluster.RoleOperator, "")
	case clusterOwner:
		return p.needOwner()
	}
	return errPlatformOnly()
}

func errPlatformOnly() error {
	return cluster.Errorf(cluster.KindForbidden, "role", "permission denied").Because("only paas itself makes this change")
}

func (p permission) need(role cluster.Role, app cluster.AppName) error {
	err := p.caller.Need(p.state, role, app)
	if err == nil && p.restricted && role == cluster.RoleDeveloper && app != "" && p.state.ProtectorOf(app) != nil {
		return refusedAs(p.caller.Need(p.state, cluster.RoleOperator, app), "%s belongs to a protected project", app)
	}
	return err
}

func (p permission) has(role cluster.Role, app cluster.AppName) bool { return p.need(role, app) == nil }

func (p permission) needDeveloper(app cluster.AppName) error {
	return p.need(cluster.RoleDeveloper, app)
}

func (p permission) needOwner() error { return p.need(cluster.RoleOwner, "") }

// refusedAs returns a refusal of Caller.Need with another message. It returns nil for nil.
func refusedAs(err error, format string, args ...any) error {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		reworded := *e
		reworded.Message = fmt.Sprintf(format, args...)
		return &reworded
	}
	return err
}
