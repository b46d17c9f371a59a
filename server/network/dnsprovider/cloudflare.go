package dnsprovider

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	libcloudflare "github.com/libdns/cloudflare"
	"github.com/libdns/libdns"

	"paas/cluster"
)

const cloudflareAPI = "https://api.cloudflare.com/client/v4"

// cloudflare changes records with libdns' provider. It finds zones itself, because that provider lists only the first
// page of them.
type cloudflare struct {
	apiClient
	records *libcloudflare.Provider
}

func newCloudflare(api apiClient, token cluster.Redacted) cloudflare {
	c := cloudflare{apiClient: api}
	c.records = &libcloudflare.Provider{APIToken: token.Reveal(), HTTPClient: c}
	return c
}

// Do sends the requests of libdns through the apiClient, for its guard, limits and retries.
func (c cloudflare) Do(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		defer r.Body.Close()
		var err error
		if body, err = io.ReadAll(r.Body); err != nil {
			return nil, err
		}
	}
	answer, err := c.send(r.Context(), r.Method, strings.TrimPrefix(r.URL.String(), cloudflareAPI), "application/json", body)
	if err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(answer))}, nil
}

// zoneID returns "" if the account has no zone of that name.
func (c cloudflare) zoneID(ctx context.Context, zone string) (string, error) {
	var found struct{ Result []struct{ ID string } }
	if err := c.call(ctx, http.MethodGet, "/zones?name="+url.QueryEscape(zone), nil, &found); err != nil || len(found.Result) == 0 {
		return "", err
	}
	return found.Result[0].ID, nil
}

func (c cloudflare) Zone(ctx context.Context, name string) (string, error) {
	return findZone(name, func(zone string) (bool, error) {
		id, err := c.zoneID(ctx, zone)
		return id != "", err
	})
}

// Host does not use libdns, which lists only whole zones, and does not tell which records are proxied.
func (c cloudflare) Host(ctx context.Context, zone, name string) (h Host, err error) {
	id, err := c.zoneID(ctx, zone)
	if err != nil {
		return h, err
	}
	if id == "" {
		return h, noZone(zone)
	}
	var found struct {
		Result []struct {
			Type, Content string
			TTL           int // 1 means automatic, which is 300
			Proxied       bool
		}
	}
	err = c.call(ctx, http.MethodGet, "/zones/"+url.PathEscape(id)+"/dns_records?per_page=100&name="+url.QueryEscape(name), nil, &found)
	for _, r := range found.Result {
		h.add(r.Type, r.Content, r.TTL)
		h.Proxied = h.Proxied || r.Proxied // one proxied record makes Cloudflare proxy all of the name
	}
	return h, err
}

func libdnsRecords(zone string, r Record) []libdns.Record {
	return []libdns.Record{libdns.RR{Name: relativeName(r.Name, zone), TTL: ttl * time.Second, Type: r.kind(), Data: r.Value}}
}

func (c cloudflare) Add(ctx context.Context, zone string, r Record) (Progress, error) {
	if r.Proxied {
		return nil, c.addProxied(ctx, zone, r)
	}
	_, err := c.records.AppendRecords(ctx, zone, libdnsRecords(zone, r))
	return nil, err
}

// addProxied does not use libdns, which cannot turn the proxy on. A proxied record has the automatic TTL.
func (c cloudflare) addProxied(ctx context.Context, zone string, r Record) error {
	id, err := c.zoneID(ctx, zone)
	if err != nil {
		return err
	}
	if id == "" {
		return noZone(zone)
	}
	record := map[string]any{"type": r.kind(), "name": r.Name, "content": r.Value, "ttl": 1, "proxied": true}
	return c.call(ctx, http.MethodPost, "/zones/"+url.PathEscape(id)+"/dns_records", record, nil)
}

func (c cloudflare) Remove(ctx context.Context, zone string, r Record) error {
	removed, err := c.records.DeleteRecords(ctx, zone, libdnsRecords(zone, r))
	if err == nil && len(removed) == 0 { // libdns drops the error of its search
		return errors.New("the provider did not list the record " + r.Name + ", so it was not removed")
	}
	return err
}
