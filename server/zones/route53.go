package zones

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"paas/cluster"
)

type route53 struct{ apiClient }

// signer returns a function that signs requests with an access key. Route 53 is global and requires the region
// us-east-1.
func signer(keyID string, secret cluster.Redacted) func(*http.Request, []byte) error {
	s := v4.NewSigner()
	return func(r *http.Request, body []byte) error {
		sum := sha256.Sum256(body)
		return s.SignHTTP(r.Context(), aws.Credentials{AccessKeyID: keyID,
			SecretAccessKey: secret.Reveal()}, r, hex.EncodeToString(sum[:]), "route53", "us-east-1", time.Now())
	}
}

// zoneID returns the ID of a public zone; "" if the account has none of that name.
func (a route53) zoneID(ctx context.Context, zone string) (string, error) {
	answer, err := a.send(ctx, http.MethodGet, "/hostedzonesbyname?dnsname="+url.QueryEscape(zone)+"&maxitems=10", "", nil)
	if err != nil {
		return "", err
	}
	var found struct {
		Zones []struct {
			ID      string `xml:"Id"`
			Name    string
			Private bool `xml:"Config>PrivateZone"`
		} `xml:"HostedZones>HostedZone"`
	}
	if err := xml.Unmarshal(answer, &found); err != nil {
		return "", fmt.Errorf("read the provider's response: %w", err)
	}
	for _, z := range found.Zones {
		if !z.Private && strings.TrimSuffix(z.Name, ".") == zone {
			return url.PathEscape(strings.TrimPrefix(z.ID, "/hostedzone/")), nil
		}
	}
	return "", nil
}

func (a route53) Zone(ctx context.Context, name string) (string, error) {
	for _, zone := range parents(name) {
		if id, err := a.zoneID(ctx, zone); id != "" || err != nil {
			return zone, err
		}
	}
	return "", noZone(name)
}

func (a route53) Add(ctx context.Context, zone string, r Record) error {
	return a.change(ctx, zone, "UPSERT", r)
}

func (a route53) Remove(ctx context.Context, zone string, r Record) error {
	return a.change(ctx, zone, "DELETE", r)
}

func (a route53) change(ctx context.Context, zone, action string, r Record) error {
	id, err := a.zoneID(ctx, zone)
	if err == nil && id == "" {
		err = noZone(zone)
	}
	if err != nil {
		return err
	}
	body, err := xml.Marshal(struct {
		XMLName xml.Name `xml:"https://route53.amazonaws.com/doc/2013-04-01/ ChangeResourceRecordSetsRequest"`
		Action  string   `xml:"ChangeBatch>Changes>Change>Action"`
		Name    string   `xml:"ChangeBatch>Changes>Change>ResourceRecordSet>Name"`
		Type    string   `xml:"ChangeBatch>Changes>Change>ResourceRecordSet>Type"`
		TTL     int      `xml:"ChangeBatch>Changes>Change>ResourceRecordSet>TTL"`
		Value   string   `xml:"ChangeBatch>Changes>Change>ResourceRecordSet>ResourceRecords>ResourceRecord>Value"`
	}{Action: action, Name: r.Name + ".", Type: "TXT", TTL: ttl, Value: quoted(r.Value)})
	if err != nil {
		return err
	}
	_, err = a.send(ctx, http.MethodPost, "/hostedzone/"+id+"/rrset", "application/xml", body)
	return err
}
