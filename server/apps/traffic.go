package apps

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"slices"
	"unicode/utf8"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/server/deploy/releaseplan"
	"paas/server/network/certs"
	"paas/store/command"
)

// trafficService manages traffic rules and maintenance mode.
type trafficService struct {
	*control.Plane
	passwords *identity.Passwords
	apps      *appService
}

func (s *trafficService) Traffic(ctx context.Context, name cluster.AppName) (*api.TrafficInfo, error) {
	st, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	if app.Child != nil {
		return trafficInfo(st.TrafficOf(app)), nil
	}
	return trafficInfo(app.Traffic), nil
}

func trafficInfo(rules *cluster.TrafficRules) *api.TrafficInfo {
	return &api.TrafficInfo{TrafficRules: *cmp.Or(rules, &cluster.TrafficRules{})}
}

func (s *trafficService) ChangeTraffic(ctx context.Context, name cluster.AppName, in api.ChangeTraffic) (*api.TrafficInfo, error) {
	if in == (api.ChangeTraffic{}) {
		return nil, cluster.Invalid("traffic", "nothing was changed").Because("no traffic rule was given")
	}
	for tries := 1; ; tries++ {
		info, err := s.changeTraffic(ctx, name, in)
		if tries < 5 && cluster.HasCode(err, "traffic_changed") {
			continue
		}
		return info, err
	}
}

// changeTraffic fails with the code traffic_changed if another change comes first.
func (s *trafficService) changeTraffic(ctx context.Context, name cluster.AppName, in api.ChangeTraffic) (*api.TrafficInfo, error) {
	st, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	info := trafficInfo(app.Traffic)
	was := info.TrafficRules
	if err := in.ApplyTo(&info.TrafficRules); err != nil {
		return nil, err
	}
	if app.Service != nil && !onlyRemoves(in) {
		return nil, cluster.Conflict("service", "the rules were not changed").
			Because("%s is a database, and its connections do not pass the router", name).
			WithDetails("only linked apps and the addresses that a public port allows can connect", "paas help ports")
	}
	early := info.Cached && !st.Supports(cluster.LevelRecovery)
	if early {
		info.Cached = false
	}
	if in.User != nil || in.Password != "" {
		if info.Password, err = s.protect(ctx, &info.TrafficRules, in.Password); err != nil {
			return nil, err
		}
	}
	set := command.SetTraffic{By: s.By(ctx), App: name, Rules: &info.TrafficRules, Expected: &was, Claim: in.Restrictions()}
	if _, err := s.Store.Propose(ctx, set); err != nil {
		return nil, err
	}
	notes := notesOn(ctx, st, app, info, was)
	if in.SignIn != nil || in.User != nil || in.Allow != nil {
		notes = append(notes, cluster.TextOnly(certs.OpenPaths(s.Store.State(), name)...)...)
	}
	if in.Cache != nil && *in.Cache && in.CacheAll == nil {
		notes = append(notes, cluster.NewFix("routers cache only static sites and immutable assets. To cache more, run with a current CLI",
			"paas traffic set --cache on"))
	}
	if in.Unblock != nil && was.Equal(info.TrafficRules) {
		notes = append(notes, cluster.NewFix("nothing was unblocked, because no rule has exactly that value; list the rules", "paas traffic -a %s", name))
	}
	if early {
		notes = append(notes, cluster.Fix{Text: releaseplan.CacheTooEarly + "run this command again afterwards"})
	}
	info.Notes, info.Fixes = notes.Lines(), notes.Commands()
	return info, nil
}

// onlyRemoves reports whether a change sets no rule. Earlier versions accepted rules for databases.
func onlyRemoves(in api.ChangeTraffic) bool {
	var set cluster.TrafficRules
	_ = in.ApplyTo(&set) // the caller has validated the change
	set.Uncached = false
	return set.Empty() && in.Password == ""
}

// notesOn returns warnings about surprising effects of changed rules.
func notesOn(ctx context.Context, st *cluster.State, app *cluster.App, info *api.TrafficInfo, was cluster.TrafficRules) cluster.Fixes {
	var notes []string
	next := st.CommandTraffic(app).AfterCommand(was, info.TrafficRules).WithFile(st.FileTraffic(app))
	if st.FileTraffic(app) != nil && !info.With(was, was).Equal(was.With(was, was)) && next.With(was, was).Since(info.With(was, was), "") != "" {
		notes = append(notes, "the next deployment will restore the rules in [process.web.traffic] of paas.toml or x-paas")
	}
	if was.PasswordHash != "" && info.User != "" && info.PasswordHash != was.PasswordHash {
		notes = append(notes, "the old password is no longer valid: browsers will prompt for the new one")
	}
	if from, err := netip.ParseAddr(rest.Address(ctx)); err == nil && !from.IsLoopback() && was.Admits(from) && !info.Admits(from) {
		notes = append(notes, fmt.Sprintf("the app now blocks %s, the address that this change came from", from.Unmap()))
	}
	if info.Timeout != was.Timeout {
		notes = append(notes, releaseplan.DrainWarnings(st, app, info.Timeout)...)
	}
	return append(cluster.TextOnly(notes...), signInNotes(st, app, info.TrafficRules, was)...)
}

// signInNotes returns warnings about other settings that undo or bypass sign-in.
func signInNotes(st *cluster.State, app *cluster.App, now, was cluster.TrafficRules) (notes cluster.Fixes) {
	changed := now.SignIn != was.SignIn || !slices.Equal(now.Except, was.Except)
	if changed && !now.SignIn && st.FileTraffic(app).RequiresSignIn() {
		notes = append(notes, cluster.Fix{Text: "the next deployment will restore sign_in and except from paas.toml or x-paas"})
	}
	if !now.SignIn {
		return notes
	}
	if now.User != "" && (changed || was.User == "") {
		notes = append(notes, cluster.NewFix("all paths also require the basic auth password; to remove it", "paas traffic unset basic-auth -a %s", app.Name))
	}
	if now.Cached && (changed || !was.Cached) {
		notes = append(notes, cluster.Fix{Text: "routers cache no responses while the app requires sign-in"})
	}
	if changed && len(app.Ports) > 0 {
		notes = append(notes, cluster.NewFix("sign-in does not protect the app's public ports; list them", "paas ports -a %s", app.Name))
	}
	return notes
}

// protect sets the password hash for basic auth. It returns the password if it generated one.
func (s *trafficService) protect(
	ctx context.Context, rules *cluster.TrafficRules, given cluster.Redacted,
) (made cluster.Redacted, err error) {
	rules.PasswordHash = ""
	n := utf8.RuneCountInString(given.Reveal())
	switch {
	case rules.User == "" && given == "":
		return "", nil
	case rules.User == "":
		return "", cluster.Invalid("user", "the password was not set").Because("basic auth requires a user name").
			WithFix("for example", "paas traffic set --basic-auth staging")
	case given == "":
		made = cluster.Redacted(rand.Text())
		given = made
	case n < 8 || n > cluster.MaxPassword || !utf8.ValidString(given.Reveal()):
		return "", cluster.Invalid("password", "the password was not set").
			Because("it has %d characters; it must have 8 to %d", n, cluster.MaxPassword).
			WithFix("omit it to generate one", "paas traffic set --basic-auth %s", rules.User)
	}
	rules.PasswordHash, err = s.passwords.Hash(ctx, given)
	return made, err
}
