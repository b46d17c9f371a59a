package zones

import (
	"context"
	"net/http"
	"net/url"
)

type cloudflare struct{ apiClient }

type cloudflareIDs struct {
	Result []struct{ ID string }
}

func (c cloudflare) find(ctx context.Context, path string) (string, error) {
	var found cloudflareIDs
	if err := c.call(ctx, http.MethodGet, path, nil, &found); err != nil || len(found.Result) == 0 {
		return "", err
	}
	return url.PathEscape(found.Result[0].ID), nil
}

func (c cloudflare) Zone(ctx context.Context, name string) (string, error) {
	for _, zone := range parents(name) {
		if id, err := c.find(ctx, "/zones?name="+url.QueryEscape(zone)); id != "" || err != nil {
			return zone, err
		}
	}
	return "", noZone(name)
}

// records returns the path of a zone's records.
func (c cloudflare) records(ctx context.Context, zone string) (string, error) {
	id, err := c.find(ctx, "/zones?name="+url.QueryEscape(zone))
	if err == nil && id == "" {
		err = noZone(zone)
	}
	return "/zones/" + id + "/dns_records", err
}

func (c cloudflare) Add(ctx context.Context, zone string, r Record) error {
	at, err := c.records(ctx, zone)
	if err != nil {
		return err
	}
	return c.call(ctx, http.MethodPost, at, map[string]any{"type": "TXT", "name": r.Name, "content": quoted(r.Value), "ttl": ttl}, nil)
}

func (c cloudflare) Remove(ctx context.Context, zone string, r Record) error {
	at, err := c.records(ctx, zone)
	if err != nil {
		return err
	}
	id, err := c.find(ctx, at+"?type=TXT&name="+url.QueryEscape(r.Name)+"&content="+url.QueryEscape(quoted(r.Value)))
	if err != nil || id == "" {
		return err
	}
	return c.call(ctx, http.MethodDelete, at+"/"+id, nil, nil)
}
