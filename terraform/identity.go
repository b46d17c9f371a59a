package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"paas/api"
	"paas/cluster"
)

// identitiesKey is the key of a resource's private state that has the identity of each app that it names. A state
// without it gets the identities at its next refresh.
const identitiesKey = "apps"

// errNameTaken is the cause of an error about a name that has passed to another app.
var errNameTaken = errors.New("another app has the name")

// appIdentity tells an app from others that have its name at another time. Older servers report no ID.
type appIdentity struct {
	ID        cluster.AppID `json:"id,omitempty"`
	CreatedAt time.Time     `json:"created_at"`
}

func (id appIdentity) matches(app *api.AppInfo) bool {
	// An app from before IDs has its name as its ID, like a namesake in another cluster. So the time always counts.
	return id.CreatedAt.Equal(app.CreatedAt) && (id.ID == "" || app.ID == "" || id.ID == app.ID)
}

// privateState is the part of a resource's state that only the provider reads.
type privateState interface {
	GetKey(ctx context.Context, key string) ([]byte, diag.Diagnostics)
	SetKey(ctx context.Context, key string, value []byte) diag.Diagnostics
}

func (s *session) loadIdentities(ctx context.Context, private privateState) error {
	data, diags := private.GetKey(ctx, identitiesKey)
	s.diags.Append(diags...)
	s.identities = map[cluster.AppName]appIdentity{}
	if data == nil {
		return nil
	}
	if err := json.Unmarshal(data, &s.identities); err != nil {
		return fmt.Errorf("read the app IDs in the state: %w", err)
	}
	return nil
}

func (s *session) saveIdentities(ctx context.Context, private privateState) {
	if data, err := json.Marshal(s.identities); !report(s.diags, err) {
		s.diags.Append(private.SetKey(ctx, identitiesKey, data)...)
	}
}

// remember binds the current name of an app to it.
func (s *session) remember(app *api.AppInfo) {
	s.identities[app.Name] = appIdentity{app.ID, app.CreatedAt}
}

// retain forgets all other names. A refresh must not, because the configuration still has the old name of a renamed app.
func (s *session) retain(names ...cluster.AppName) {
	maps.DeleteFunc(s.identities, func(name cluster.AppName, _ appIdentity) bool { return !slices.Contains(names, name) })
}

// App returns the app that has a name, unless the state knows another app by that name.
func (s *session) App(ctx context.Context, name cluster.AppName) (*api.AppInfo, error) {
	app, err := s.Client.App(ctx, name)
	if err != nil {
		return nil, err
	}
	if id, known := s.identities[name]; known && !id.matches(app) {
		return nil, cluster.Conflict("app", "%s is not the app that the state knows by this name", name).
			Because("%s created it at %s", app.CreatedBy, app.CreatedAt.UTC().Format(time.RFC3339)).
			WithHint("if you trust it, forget this resource, and then import or apply it again: tofu state rm ADDRESS").Wrap(errNameTaken)
	}
	s.remember(app)
	return app, nil
}

// find returns the app or database that the state knows by a name, so that a rename is drift and not a loss. If that is
// destroyed, the error is errGone, or errNameTaken if another app has the name.
func (s *session) find(ctx context.Context, name cluster.AppName) (*api.AppInfo, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	app, missing := s.App(ctx, name)
	taken := errors.Is(missing, errNameTaken)
	if !taken && cluster.KindOf(missing) != cluster.KindNotFound {
		return app, missing
	}
	all, err := s.Apps(ctx)
	if err != nil {
		return nil, err
	}
	id, known := s.identities[name]
	for _, a := range all {
		if known && id.matches(&a) || !known && slices.Contains(a.FormerNames, name) {
			s.remember(&a)
			return s.App(ctx, a.Name)
		}
	}
	if taken {
		return nil, missing
	}
	delete(s.identities, name) // the configuration may create it again
	return nil, fmt.Errorf("app %s: %w", name, errGone)
}

// findOwn is find for the resource that has created the app. It can report a loss, because creating the app again fails
// while the name is taken.
func (s *session) findOwn(ctx context.Context, name cluster.AppName) (*api.AppInfo, error) {
	app, err := s.find(ctx, name)
	if errors.Is(err, errNameTaken) {
		s.diags.AddWarning(fmt.Sprintf("%s was destroyed, and another app has taken its name", name),
			"That app is left alone. Choose another name, or import the app if you trust it.")
		return nil, errGone
	}
	return app, err
}
