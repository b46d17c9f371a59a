package zones

import (
	"context"
	"net/http"
)

type hetzner struct{ apiClient }

func (h hetzner) Zone(ctx context.Context, name string) (string, error) {
	for _, zone := range parents(name) {
		if err := h.call(ctx, http.MethodGet, "/zones/"+zone, nil, nil); !isNotFound(err) {
			return zone, err
		}
	}
	return "", noZone(name)
}

func (h hetzner) Add(ctx context.Context, zone string, r Record) error {
	return h.change(ctx, zone, "add_records", r, map[string]any{"ttl": ttl})
}

func (h hetzner) Remove(ctx context.Context, zone string, r Record) error {
	return h.change(ctx, zone, "remove_records", r, map[string]any{})
}

func (h hetzner) change(ctx context.Context, zone, action string, r Record, body map[string]any) error {
	body["records"] = []map[string]string{{"value": quoted(r.Value)}}
	return h.call(ctx, http.MethodPost, "/zones/"+zone+"/rrsets/"+relativeName(r.Name, zone)+"/TXT/actions/"+action, body, nil)
}
