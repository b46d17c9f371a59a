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

type digitalOceanRecord struct {
	ID         int64
	Type, Data string
	TTL        int
}

// records lists those of a name. query may add filters.
func (d digitalOcean) records(ctx context.Context, zone, name, query string) ([]digitalOceanRecord, error) {
	var found struct {
		Records []digitalOceanRecord `json:"domain_records"`
	}
	err := d.call(ctx, http.MethodGet, "/domains/"+zone+"/records?per_page=200"+query+"&name="+url.QueryEscape(name), nil, &found)
	return found.Records, err
}

func (d digitalOcean) Host(ctx context.Context, zone, name string) (h Host, err error) {
	all, err := d.records(ctx, zone, name, "")
	for _, x := range all {
		h.add(x.Type, x.Data, x.TTL)
	}
	return h, err
}

func (d digitalOcean) Add(ctx context.Context, zone string, r Record) (Progress, error) {
	return nil, d.call(ctx, http.MethodPost, "/domains/"+zone+"/records",
		map[string]any{"type": r.kind(), "name": relativeName(r.Name, zone), "data": r.Value, "ttl": ttl}, nil)
}

func (d digitalOcean) Remove(ctx context.Context, zone string, r Record) error {
	all, err := d.records(ctx, zone, r.Name, "&type="+r.kind())
	for _, x := range all {
		if err == nil && r.has(x.Data) { // a repeated request may have added the value twice
			err = d.call(ctx, http.MethodDelete, fmt.Sprintf("/domains/%s/records/%d", zone, x.ID), nil, nil)
		}
	}
	return err
}
