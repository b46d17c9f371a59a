package zones

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// provider is a fake API that returns canned responses and records the requests.
type provider struct {
	answers map[string]string // by method and path; "" is an empty response, and a missing key is a 404
	asked   []string
}

func (p *provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	question := r.Method + " " + r.URL.RequestURI()
	p.asked = append(p.asked, strings.TrimSpace(question+" "+string(body)))
	answer, ok := p.answers[question]
	switch {
	case !strings.Contains(r.Header.Get("Authorization"), "token") &&
		!strings.HasPrefix(r.Header.Get("Authorization"), "AWS4-HMAC-SHA256 Credential=AKIA/"):
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, `{"errors":[{"code":9109,"message":"Invalid access token"}]}`)
	case !ok:
		w.WriteHeader(http.StatusNotFound)
	default:
		_, _ = io.WriteString(w, answer)
	}
}

const name, value = "_acme-challenge.apps.example.com", "proof"

func TestProvidersTakeRecords(t *testing.T) {
	const zoneXML = `<ListHostedZonesByNameResponse xmlns="https://route53.amazonaws.com/doc/2013-04-01/"><HostedZones><HostedZone><Id>/hostedzone/Z1</Id><Name>example.com.</Name><Config><PrivateZone>%t</PrivateZone></Config></HostedZone></HostedZones></ListHostedZonesByNameResponse>`
	for kind, c := range map[string]struct {
		answers map[string]string
		wrote   []string // requests that change something, or parts of them
	}{
		cluster.DNSCloudflare: {map[string]string{
			"GET /zones?name=apps.example.com": `{"result":[]}`, "GET /zones?name=example.org": `{"result":[]}`,
			"GET /zones?name=example.com": `{"result":[{"id":"z1"}]}`,
			"POST /zones/z1/dns_records":  `{}`,
			"GET /zones/z1/dns_records?type=TXT&name=" + name + "&content=%22proof%22": `{"result":[{"id":"r1"}]}`,
			"DELETE /zones/z1/dns_records/r1":                                          `{}`,
		}, []string{`POST /zones/z1/dns_records {"content":"\"proof\"","name":"_acme-challenge.apps.example.com","ttl":60,"type":"TXT"}`, "DELETE /zones/z1/dns_records/r1"}},
		cluster.DNSDigitalOcean: {map[string]string{
			"GET /domains/example.com": `{}`, "POST /domains/example.com/records": `{}`,
			"GET /domains/example.com/records?per_page=200&type=TXT&name=" +
				name: `{"domain_records":[{"id":6,"data":"other"},{"id":7,"data":"proof"}]}`,
			"DELETE /domains/example.com/records/7": "",
		}, []string{`POST /domains/example.com/records {"data":"proof","name":"_acme-challenge.apps","ttl":60,"type":"TXT"}`, "DELETE /domains/example.com/records/7"}},
		cluster.DNSHetzner: {map[string]string{
			"GET /zones/example.com": `{}`,
			"POST /zones/example.com/rrsets/_acme-challenge.apps/TXT/actions/add_records":    `{}`,
			"POST /zones/example.com/rrsets/_acme-challenge.apps/TXT/actions/remove_records": `{}`,
		}, []string{`TXT/actions/add_records {"records":[{"value":"\"proof\""}],"ttl":60}`,
			`TXT/actions/remove_records {"records":[{"value":"\"proof\""}]}`}},
		cluster.DNSRoute53: {map[string]string{
			"GET /hostedzonesbyname?dnsname=apps.example.com&maxitems=10": fmt.Sprintf(zoneXML, true),
			"GET /hostedzonesbyname?dnsname=example.com&maxitems=10":      fmt.Sprintf(zoneXML, false),
			"GET /hostedzonesbyname?dnsname=example.org&maxitems=10":      fmt.Sprintf(zoneXML, false), // Route 53 lists the zones that follow the name
			"POST /hostedzone/Z1/rrset":                                   "",
		}, []string{`<Action>UPSERT</Action><ResourceRecordSet><Name>_acme-challenge.apps.example.com.</Name><Type>TXT</Type><TTL>60</TTL><ResourceRecords><ResourceRecord><Value>&#34;proof&#34;</Value>`, `<Action>DELETE</Action>`}},
	} {
		t.Run(kind, func(t *testing.T) {
			p := &provider{answers: c.answers}
			api := httptest.NewServer(p)
			defer api.Close()
			open := func(secret cluster.Redacted) Account {
				account := &cluster.DNSAccount{Provider: kind}
				if kind == cluster.DNSRoute53 {
					account.KeyID = map[bool]string{true: "AKIA", false: "other"}[secret == "token"]
				}
				a, err := Open(account, secret, Config{HTTP: http.DefaultTransport, API: api.URL})
				if err != nil {
					t.Fatal(err)
				}
				return a
			}
			a, r := open("token"), Record{name, value}
			zone, err := a.Zone(t.Context(), name)
			if err != nil || zone != "example.com" {
				t.Fatalf("Zone = %q, %v", zone, err)
			}
			for i, do := range []func() error{func() error { return a.Add(t.Context(), zone, r) },
				func() error { return a.Remove(t.Context(), zone, r) }} {
				if err := do(); err != nil {
					t.Fatal(err)
				}
				if !slices.ContainsFunc(p.asked, func(q string) bool { return strings.Contains(q, c.wrote[i]) }) {
					t.Errorf("asked %q, want %s", p.asked, c.wrote[i])
				}
			}
			if zone, err := a.Zone(t.Context(), "_acme-challenge.example.org"); err == nil ||
				!strings.Contains(err.Error(), "no zone for example.org") {
				t.Errorf("a domain of others: %q, %v", zone, err)
			}
			if _, err := open("wrong").Zone(t.Context(), name); err == nil ||
				!strings.Contains(err.Error(), "the provider responded: Invalid access token (HTTP 403)") {
				t.Errorf("with a wrong secret: %v", err)
			}
		})
	}
}
