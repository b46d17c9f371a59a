package dnsprovider

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"paas/internal/wait"
	"paas/server/control/outgoing"
)

// actionPoll and actionTimeout bound the wait for an asynchronous change at Hetzner.
const actionPoll, actionTimeout = time.Second, 2 * time.Minute

type hetzner struct{ apiClient }

func (h hetzner) Zone(ctx context.Context, name string) (string, error) {
	return findZone(name, func(zone string) (bool, error) {
		return true, h.call(ctx, http.MethodGet, "/zones/"+zone, nil, nil)
	})
}

func hetznerSet(zone string, r Record) string {
	return "/zones/" + zone + "/rrsets/" + relativeName(r.Name, zone) + "/" + r.kind()
}

func (h hetzner) Host(ctx context.Context, zone, name string) (host Host, err error) {
	var found struct {
		RRSets []struct {
			Type    string
			TTL     int // null means that of the zone
			Records []struct{ Value string }
		}
	}
	var defaults struct{ Zone struct{ TTL int } }
	if err := h.call(ctx, http.MethodGet, "/zones/"+zone+"/rrsets?name="+url.QueryEscape(relativeName(name, zone)), nil, &found); err != nil {
		return host, err
	}
	for _, set := range found.RRSets {
		if set.TTL == 0 && defaults.Zone.TTL == 0 && err == nil {
			err = h.call(ctx, http.MethodGet, "/zones/"+zone, nil, &defaults)
		}
		for _, r := range set.Records {
			host.add(set.Type, r.Value, cmp.Or(set.TTL, defaults.Zone.TTL))
		}
	}
	return host, err
}

// Add sets a TTL only for a new record set, because the API refuses one that differs from an existing set's.
func (h hetzner) Add(ctx context.Context, zone string, r Record) (Progress, error) {
	body := map[string]any{}
	if err := h.call(ctx, http.MethodGet, hetznerSet(zone, r), nil, nil); hasStatus(err, http.StatusNotFound) {
		body["ttl"] = ttl
	} else if err != nil {
		return nil, err
	}
	return nil, h.change(ctx, zone, "add_records", r, body)
}

func (h hetzner) Remove(ctx context.Context, zone string, r Record) error {
	return h.change(ctx, zone, "remove_records", r, map[string]any{})
}

// change starts an action and waits until it has finished, so that a later change cannot overtake it.
func (h hetzner) change(ctx context.Context, zone, action string, r Record, body map[string]any) error {
	ctx, cancel := context.WithTimeout(ctx, actionTimeout)
	defer cancel()
	var out struct {
		Action struct {
			ID     int64
			Status string // running, success or error
			Error  struct{ Message string }
		}
	}
	body["records"] = []map[string]string{{"value": r.data()}}
	err := h.call(ctx, http.MethodPost, hetznerSet(zone, r)+"/actions/"+action, body, &out)
	for err == nil && out.Action.Status == "running" {
		if err := wait.Sleep(ctx, actionPoll); err != nil {
			return fmt.Errorf("wait for action %d of the provider: %w", out.Action.ID, err)
		}
		err = h.call(ctx, http.MethodGet, fmt.Sprint("/actions/", out.Action.ID), nil, &out)
	}
	if err == nil && out.Action.Status != "success" {
		return fmt.Errorf("the provider did not apply the change: %s", outgoing.Excerpt(out.Action.Error.Message))
	}
	return err
}
