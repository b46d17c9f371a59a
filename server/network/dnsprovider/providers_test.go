package dnsprovider

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// applyTime is how long an asynchronous change takes.
const applyTime = 6 * time.Second

type object = map[string]any

func reply(w http.ResponseWriter, body object) { _ = json.NewEncoder(w).Encode(body) }

// relative is the record set's name within the zone.
func (f *fakeAPI) relative() string {
	return map[string]string{"example.com": "_acme-challenge.apps", name: "@"}[f.zone]
}

func (f *fakeAPI) zoneInPath(w http.ResponseWriter, r *http.Request) {
	if r.PathValue("zone") != f.zone {
		http.NotFound(w, r)
	}
}

func (f *fakeAPI) deleteByIndex(w http.ResponseWriter, r *http.Request) {
	i, _ := strconv.Atoi(r.PathValue("id"))
	f.values = slices.Delete(f.values, i, i+1)
	reply(w, object{"result": object{"id": r.PathValue("id")}})
}

func (f *fakeAPI) cloudflare() {
	f.HandleFunc("GET /zones", func(w http.ResponseWriter, r *http.Request) {
		zones := []object{}
		if r.FormValue("name") == f.zone {
			zones = append(zones, object{"id": "z1", "name": f.zone})
		}
		reply(w, object{"result": zones})
	})
	f.HandleFunc("POST /zones/z1/dns_records", func(w http.ResponseWriter, r *http.Request) {
		var in struct{ Type, Name, Content string }
		_ = json.NewDecoder(r.Body).Decode(&in)
		if in.Type == "TXT" && (in.Name == name || in.Name == f.relative()) {
			f.values = append(f.values, strings.Trim(in.Content, `"`))
		}
		reply(w, object{"result": object{"type": in.Type, "name": name, "content": in.Content}})
	})
	f.HandleFunc("GET /zones/z1/dns_records", func(w http.ResponseWriter, r *http.Request) {
		records := []object{}
		for i, v := range f.values {
			if r.FormValue("name") == name && strings.Contains(v, r.FormValue("content.contains")) {
				records = append(records, object{"id": strconv.Itoa(i), "type": "TXT", "name": name, "content": quoted(v)})
			}
		}
		reply(w, object{"result": records})
	})
	f.HandleFunc("DELETE /zones/z1/dns_records/{id}", f.deleteByIndex)
}

func (f *fakeAPI) digitalOcean() {
	f.HandleFunc("GET /domains/{zone}", f.zoneInPath)
	f.HandleFunc("POST /domains/{zone}/records", func(_ http.ResponseWriter, r *http.Request) {
		var in struct{ Type, Name, Data string }
		_ = json.NewDecoder(r.Body).Decode(&in)
		if in.Type == "TXT" && in.Name == f.relative() {
			f.values = append(f.values, in.Data)
		}
	})
	f.HandleFunc("GET /domains/{zone}/records", func(w http.ResponseWriter, r *http.Request) {
		records := []object{}
		for i, v := range f.values {
			if r.FormValue("name") == name {
				records = append(records, object{"id": i, "data": v})
			}
		}
		reply(w, object{"domain_records": records})
	})
	f.HandleFunc("DELETE /domains/{zone}/records/{id}", f.deleteByIndex)
}

// hetzner applies a change only after applyTime, and refuses a TTL that differs from the set's.
func (f *fakeAPI) hetzner() {
	var began time.Time
	var next []string
	f.HandleFunc("GET /zones/{zone}", f.zoneInPath)
	f.HandleFunc("GET /zones/{zone}/rrsets/{name}/TXT", func(w http.ResponseWriter, r *http.Request) {
		if len(f.values) == 0 {
			http.NotFound(w, r)
		}
	})
	f.HandleFunc("POST /zones/{zone}/rrsets/{name}/TXT/actions/{action}", func(w http.ResponseWriter, r *http.Request) {
		var in struct {
			TTL     int
			Records []struct{ Value string }
		}
		_ = json.NewDecoder(r.Body).Decode(&in)
		if r.PathValue("name") != f.relative() || in.TTL != 0 && len(f.values) > 0 && in.TTL != f.ttl {
			http.Error(w, `{"error":{"code":"invalid_input","message":"invalid input"}}`, http.StatusUnprocessableEntity)
			return
		}
		v, _ := strconv.Unquote(in.Records[0].Value)
		began, next = time.Now(), slices.DeleteFunc(slices.Clone(f.values), func(x string) bool { return x == v })
		if r.PathValue("action") == "add_records" {
			next = append(next, v)
		}
		reply(w, object{"action": object{"id": 7, "status": "running", "error": nil}})
	})
	f.HandleFunc("GET /actions/7", func(w http.ResponseWriter, _ *http.Request) {
		action := object{"id": 7, "status": "success"}
		switch {
		case time.Since(began) < applyTime:
			action["status"] = "running"
		case f.denied:
			action["status"], action["error"] = "error", object{"code": "action_failed", "message": "zone is protected"}
		default:
			f.values = next
		}
		reply(w, object{"action": action})
	})
}

// route53 lists the zones and sets from a name on, and deletes only a set that is given exactly.
func (f *fakeAPI) route53() {
	var began time.Time
	f.HandleFunc("GET /hostedzonesbyname", func(w http.ResponseWriter, r *http.Request) {
		const zone = "<HostedZone><Id>/hostedzone/%s</Id><Name>%s.</Name><Config><PrivateZone>%t</PrivateZone></Config></HostedZone>"
		fmt.Fprintf(w, "<ListHostedZonesByNameResponse><HostedZones>"+zone+zone+"</HostedZones></ListHostedZonesByNameResponse>",
			"Z0", r.FormValue("dnsname"), true, "Z1", f.zone, false)
	})
	f.HandleFunc("GET /hostedzone/Z1/rrset", func(w http.ResponseWriter, _ *http.Request) {
		set, records := name, ""
		if len(f.values) == 0 {
			set, records = "www.example.com", `<ResourceRecord><Value>"unrelated"</Value></ResourceRecord>`
		}
		for _, v := range f.values {
			records += "<ResourceRecord><Value>" + quoted(v) + "</Value></ResourceRecord>"
		}
		f.readRoute53(w, "<ResourceRecordSets><ResourceRecordSet><Name>%s.</Name><Type>TXT</Type><TTL>%d</TTL>"+
			"<ResourceRecords>%s</ResourceRecords></ResourceRecordSet></ResourceRecordSets>", set, f.ttl, records)
	})
	f.HandleFunc("GET /change/C1", func(w http.ResponseWriter, _ *http.Request) {
		f.readRoute53(w, "<ChangeInfo><Status>%s</Status></ChangeInfo>",
			map[bool]string{true: "PENDING", false: "INSYNC"}[time.Since(began) < applyTime])
	})
	f.HandleFunc("POST /hostedzone/Z1/rrset", func(w http.ResponseWriter, r *http.Request) {
		var in struct {
			Changes []struct {
				Action string
				Name   string   `xml:"ResourceRecordSet>Name"`
				TTL    int      `xml:"ResourceRecordSet>TTL"`
				Values []string `xml:"ResourceRecordSet>ResourceRecords>ResourceRecord>Value"`
			} `xml:"ChangeBatch>Changes>Change"`
		}
		_ = xml.NewDecoder(r.Body).Decode(&in)
		for _, c := range in.Changes {
			for i := range c.Values {
				c.Values[i], _ = strconv.Unquote(c.Values[i])
			}
			switch {
			case c.Name == name+"." && c.Action == "CREATE" && len(f.values) == 0:
				f.values, f.ttl = c.Values, c.TTL
			case c.Name == name+"." && c.Action == "DELETE" && c.TTL == f.ttl && slices.Equal(c.Values, f.values):
				f.values = nil
			default:
				http.Error(w, "<InvalidChangeBatch><Messages><Message>conflict</Message></Messages></InvalidChangeBatch>",
					http.StatusBadRequest)
				return
			}
		}
		began = time.Now()
		fmt.Fprint(w, "<Response><ChangeInfo><Id>/change/C1</Id><Status>PENDING</Status></ChangeInfo></Response>")
	})
}

func (f *fakeAPI) readRoute53(w http.ResponseWriter, format string, args ...any) {
	if f.denied {
		http.Error(w, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>", http.StatusForbidden)
		return
	}
	fmt.Fprintf(w, "<Response>"+format+"</Response>", args...)
}

func quoted(value string) string { return `"` + value + `"` }
