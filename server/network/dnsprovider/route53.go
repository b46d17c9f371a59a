package dnsprovider

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"slices"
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
	var found struct {
		Zones []struct {
			ID      string `xml:"Id"`
			Name    string
			Private bool `xml:"Config>PrivateZone"`
		} `xml:"HostedZones>HostedZone"`
	}
	path := "/hostedzonesbyname?dnsname=" + url.QueryEscape(zone) + "&maxitems=10"
	if err := a.callXML(ctx, http.MethodGet, path, nil, &found); err != nil {
		return "", err
	}
	for _, z := range found.Zones {
		if !z.Private && strings.TrimSuffix(z.Name, ".") == zone {
			return url.PathEscape(strings.TrimPrefix(z.ID, "/hostedzone/")), nil
		}
	}
	return "", nil
}

func (a route53) Zone(ctx context.Context, name string) (string, error) {
	return findZone(name, func(zone string) (bool, error) {
		id, err := a.zoneID(ctx, zone)
		return id != "", err
	})
}

// recordSet holds all values of one name and type. Route 53 changes only whole sets.
type recordSet struct {
	Name, Type string
	// SetIdentifier is set if it has a routing policy.
	SetIdentifier string `xml:",omitempty"`
	TTL           int
	// Records is empty for an alias.
	Records []resourceRecord `xml:"ResourceRecords>ResourceRecord"`
}

// setsPath returns the path of a zone's record sets.
func (a route53) setsPath(ctx context.Context, zone string) (string, error) {
	id, err := a.zoneID(ctx, zone)
	if err == nil && id == "" {
		err = noZone(zone)
	}
	return "/hostedzone/" + id + "/rrset", err
}

// listSets returns the sets of a name. query must limit the response, which continues with the following names.
func (a route53) listSets(ctx context.Context, path, name, query string) ([]recordSet, error) {
	var listed struct {
		Sets []recordSet `xml:"ResourceRecordSets>ResourceRecordSet"`
	}
	name = strings.Replace(name, "*", `\052`, 1) + "." // as Route 53 spells a wildcard
	err := a.callXML(ctx, http.MethodGet, path+"?name="+url.QueryEscape(name)+query, nil, &listed)
	return slices.DeleteFunc(listed.Sets, func(s recordSet) bool { return s.Name != name }), err
}

func (a route53) Host(ctx context.Context, zone, name string) (h Host, err error) {
	path, err := a.setsPath(ctx, zone)
	if err != nil {
		return h, err
	}
	sets, err := a.listSets(ctx, path, name, "&maxitems=20")
	for _, set := range sets {
		if slices.Contains([]string{"A", "AAAA", "CNAME"}, set.Type) && (set.SetIdentifier != "" || len(set.Records) == 0) {
			h.Indirect = true
		}
		for _, r := range set.Records {
			h.add(set.Type, r.Value, set.TTL)
		}
	}
	return h, err
}

type resourceRecord struct{ Value string }

type setChange struct {
	Action string
	Set    recordSet `xml:"ResourceRecordSet"`
}

func (a route53) Add(ctx context.Context, zone string, r Record) (Progress, error) {
	id, err := a.change(ctx, zone, "CREATE", r)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (bool, error) {
		var info struct {
			Status string `xml:"ChangeInfo>Status"`
		}
		err := a.callXML(ctx, http.MethodGet, "/change/"+url.PathEscape(id), nil, &info)
		if hasStatus(err, http.StatusForbidden) { // keys from before paas needed GetChange
			return true, nil
		}
		return info.Status == "INSYNC", err
	}, nil
}

func (a route53) Remove(ctx context.Context, zone string, r Record) error {
	_, err := a.change(ctx, zone, "DELETE", r)
	return err
}

// change creates or deletes one value, and returns the ID of the change.
func (a route53) change(ctx context.Context, zone, action string, r Record) (string, error) {
	path, err := a.setsPath(ctx, zone)
	if err != nil {
		return "", err
	}
	own := recordSet{Name: r.Name + ".", Type: r.kind(), TTL: ttl, Records: []resourceRecord{{r.data()}}}
	listed, listErr := a.listSets(ctx, path, r.Name, "&type="+own.Type+"&maxitems=1")
	if listErr != nil && !hasStatus(listErr, http.StatusForbidden) {
		return "", listErr
	}
	changes := []setChange{{action, own}} // fails if the name has other values
	if len(listed) > 0 && listed[0].Type == own.Type {
		changes = replaceSet(listed[0], action, r)
	}
	var info struct {
		ID string `xml:"ChangeInfo>Id"`
	}
	err = a.callXML(ctx, http.MethodPost, path, struct {
		XMLName xml.Name    `xml:"https://route53.amazonaws.com/doc/2013-04-01/ ChangeResourceRecordSetsRequest"`
		Changes []setChange `xml:"ChangeBatch>Changes>Change"`
	}{Changes: changes}, &info)
	if listErr != nil && hasStatus(err, http.StatusBadRequest) {
		err = fmt.Errorf("%w; allow route53:ListResourceRecordSets, so that paas can keep the other values", err)
	}
	return strings.TrimPrefix(info.ID, "/change/"), err
}

// replaceSet returns the changes that create or delete one value of old. They are atomic, and fail if another program
// has changed the set meanwhile.
func replaceSet(old recordSet, action string, r Record) []setChange {
	next := old
	next.Records = slices.DeleteFunc(slices.Clone(old.Records), func(x resourceRecord) bool { return r.has(x.Value) })
	if action == "CREATE" {
		next.Records = append(next.Records, resourceRecord{r.data()})
	}
	if len(next.Records) == 0 {
		return []setChange{{"DELETE", old}}
	}
	return []setChange{{"DELETE", old}, {"CREATE", next}}
}

// callXML sends in as XML, unless it is nil, and decodes the response into out.
func (a route53) callXML(ctx context.Context, method, path string, in, out any) error {
	body, err := xml.Marshal(in) // empty for nil
	if err != nil {
		return err
	}
	answer, err := a.send(ctx, method, path, "application/xml", body)
	if err != nil {
		return err
	}
	if err := xml.Unmarshal(answer, out); err != nil {
		return fmt.Errorf("read the provider's response: %w", err)
	}
	return nil
}
