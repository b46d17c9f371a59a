package apps

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/web"
)

// serveValues gives the script the value of the variable in the form, or else all values, as a JSON object.
func serveValues(s *web.Site) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		values, err := readValues(s, r)
		if err != nil {
			http.Error(w, web.Explain(err), rest.StatusOf(cluster.KindOf(err)))
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(values) // fails only if the browser has left
	}
}

func readValues(s *web.Site, r *http.Request) (map[string]string, error) {
	v, err := s.Authenticate(r)
	if errors.Is(err, web.ErrLoggedOut) {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, "form", "your session has ended").WithHint("sign in again")
	}
	if err != nil {
		return nil, err
	}
	if err := v.CheckForm(); err != nil {
		return nil, err
	}
	key := v.Form().Text("variable")
	if key == "" && v.ProjectName() != "" {
		return v.API.ProjectConfigValues(r.Context(), v.ProjectName())
	}
	if key == "" {
		return v.API.ConfigValues(r.Context(), v.AppName())
	}
	found, err := readValue(r.Context(), v, key)
	if err != nil {
		return nil, err
	}
	return map[string]string{key: found.Value}, nil
}

func readValue(ctx context.Context, v *web.Visit, key string) (*api.ConfigValue, error) {
	if name := v.ProjectName(); name != "" {
		return sharedValue(ctx, v, name, key)
	}
	return v.API.ConfigValue(ctx, v.AppName(), key)
}

// askRevealConfig serves browsers without scripts. It asks first, because links are prefetched and the read is audited.
func askRevealConfig(ctx context.Context, v *web.Visit) (*web.View, error) {
	s, err := v.Subject(ctx)
	if err != nil {
		return nil, err
	}
	key, at := v.Request.PathValue("variable"), v.UnitPath("/config")
	return web.Confirm(v.SubjectView(s, "", "Variables", "/config"), &web.Confirmation{Question: "Reveal " + key + "?",
		Text:   []string{"The audit log records that you have read it."},
		Action: at + "/" + url.PathEscape(key) + "/reveal", Button: "Reveal", Keep: "Cancel", Back: at},
		fmt.Sprintf("paas config get %s %s", format.ShellQuote(key), s.Unit.Flag())), nil
}

func revealConfig(ctx context.Context, v *web.Visit) (*web.View, error) {
	s, err := v.Subject(ctx)
	if err != nil {
		return nil, err
	}
	found, err := readValue(ctx, v, v.Request.PathValue("variable"))
	if err != nil {
		return nil, err
	}
	o := &web.Outcome{Heading: found.Key, Values: []web.Value{{ID: "value", Title: "Value", Text: found.Value}},
		Back: v.UnitPath("/config")}
	if found.Value == "" {
		o.Line = "The value is empty."
	}
	return web.OutcomeView(v.SubjectView(s, "", "Variables", "/config"), o, fmt.Sprintf("paas config get %s %s", found.Key, s.Unit.Flag())), nil
}
