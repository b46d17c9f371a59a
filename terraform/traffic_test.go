package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"paas/api"
	"paas/cluster"
)

// trafficSession returns a session with a server that has apps with these rules. It fails for an app with nil.
func trafficSession(t *testing.T, apps map[string]*cluster.TrafficRules) *session {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/apps/{app}", func(w http.ResponseWriter, r *http.Request) {
		var app api.AppInfo
		if app.Name, app.Traffic = cluster.AppName(r.PathValue("app")), apps[r.PathValue("app")]; app.Traffic == nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_ = json.NewEncoder(w).Encode(app)
	})
	mux.HandleFunc("PATCH /v1/apps/{app}/traffic", func(w http.ResponseWriter, r *http.Request) {
		var in api.ChangeTraffic
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil || in.ApplyTo(apps[r.PathValue("app")]) != nil {
			t.Errorf("invalid request %+v: %v", in, err)
		}
		_ = json.NewEncoder(w).Encode(api.TrafficInfo{})
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	client, err := api.NewClient(api.ClientConfig{URL: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	return &session{Client: client, diags: new(diag.Diagnostics), identities: map[cluster.AppName]appIdentity{}}
}

func TestAnExceptionToSignInIsDrift(t *testing.T) {
	live := &cluster.TrafficRules{SignIn: true, Except: []string{"/admin"}}
	s, config := trafficSession(t, map[string]*cluster.TrafficRules{"shop": live}), trafficModel{App: "shop", SignIn: new(true)}
	state := trafficModel{App: "shop", SignIn: new(true)}
	if err := readTraffic(t.Context(), s, &state); err != nil || !slices.Equal(value(state.Except), live.Except) {
		t.Errorf("the state has the exceptions %v: %v", value(state.Except), err)
	}
	if err := applyTraffic(t.Context(), s, change[trafficModel]{planned: &config}); err != nil || len(live.Except) > 0 {
		t.Errorf("the app has the exceptions %v: %v", live.Except, err)
	}
	if err := readTraffic(t.Context(), s, &config); err != nil || config.Except != nil {
		t.Errorf("drift after an apply: %v, %v", config.Except, err)
	}
}

func TestDriftOfOneRuleKeepsTheSpellingOfTheOthers(t *testing.T) {
	s := trafficSession(t, map[string]*cluster.TrafficRules{"shop": {Allow: []string{"192.0.2.1/32"}}})
	state := trafficModel{App: "shop", Allow: &[]string{"192.0.2.1"}, Sticky: new(true)}
	if err := readTraffic(t.Context(), s, &state); err != nil || *state.Sticky || (*state.Allow)[0] != "192.0.2.1" {
		t.Errorf("sticky %t, allow %v: %v", *state.Sticky, *state.Allow, err)
	}
}

func TestRulesDoNotMoveWhenTheirAppCannotBeRead(t *testing.T) {
	live := &cluster.TrafficRules{SignIn: true}
	s := trafficSession(t, map[string]*cluster.TrafficRules{"blog": live})
	c := change[trafficModel]{old: &trafficModel{App: "shop", SignIn: new(true)}, planned: &trafficModel{App: "blog"}}
	if err := applyTraffic(t.Context(), s, c); err == nil || !live.SignIn {
		t.Errorf("sign-in of the other app is %t: %v", live.SignIn, err)
	}
}

func TestClientRulesChangeOnlyWhereTheyAreStated(t *testing.T) {
	live := &cluster.TrafficRules{}
	s := trafficSession(t, map[string]*cluster.TrafficRules{"shop": live})
	want := cluster.TrafficRules{DenyAgents: []string{"Bot"}, DenyPaths: []string{"/a"}, LogAddress: cluster.LogNoAddress}
	stated := trafficModel{App: "shop", DenyAgents: &[]string{"Bot"}, DenyPaths: &[]string{"/a"}, LogAddress: new("none")}
	other := trafficModel{App: "shop", Sticky: new(false)}
	for _, m := range []trafficModel{stated, other} {
		if err := applyTraffic(t.Context(), s, change[trafficModel]{planned: &m}); err != nil || !live.Equal(want) {
			t.Errorf("after an apply: %v, %v", live, err)
		}
		if err := deleteTraffic(t.Context(), s, m); err != nil || !live.Equal(want) {
			t.Errorf("after a destroy: %v, %v", live, err)
		}
	}
	if err := applyTraffic(t.Context(), s, change[trafficModel]{old: &stated, planned: &other}); err != nil || !live.Empty() {
		t.Errorf("after the keys were removed: %v, %v", live, err)
	}
	err := readTraffic(t.Context(), s, &stated)
	if err != nil || len(*stated.DenyAgents)+len(*stated.DenyPaths) > 0 || *stated.LogAddress != "full" {
		t.Errorf("the drift is not in the state: %v", err)
	}
}
