package dnsprovider

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

type digitalOcean struct{ apiClient }

func (d digitalOcean) Zone(ctx context.Context, name string) (string, error) {
	return findZone(name, func(zone string) (bool, error) {
		return true, d.call(ctx, http.MethodGet, "/domains/"+zone, nil, nil)
	})
}

func (d digitalOcean) Add(ctx context.Context, zone string, r Record) (Progress, error) {
	return nil, d.call(ctx, http.MethodPost, "/domains/"+zone+"/records",
		map[string]any{"type": "TXT", "name": relativeName(r.Name, zone), "data": r.Value, "ttl": ttl}, nil)
}

func (d digitalOcean) Remove(ctx context.Context, zone string, r Record) error {
	var found struct {
		Records []struct {
			ID   int64  `json:"id"`
			Data string `json:"data"`
		} `json:"domain_records"`
	}
	if err := d.call(ctx, http.MethodGet, "/domains/"+zone+"/records?per_page=200&type=TXT&name="+url.QueryEscape(r.Name),
		nil, &found); err != nil {
		return err
	}
	for _, x := range found.Records {
		if x.Data != r.Value { // a repeated request may have added the value twice
			continue
		}
		if err := d.call(ctx, http.MethodDelete, fmt.Sprintf("/domains/%s/records/%d", zone, x.ID), nil, nil); err != nil {
			return err
		}
	}
	return nil
}
