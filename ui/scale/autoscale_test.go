package scale

import (
	"net/url"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/ui/web/webtest"
)

// A field that the form lacks would be erased by each save.
func TestTheFormHasEverySetting(t *testing.T) {
	page, err := pages.ReadFile("pages/process.html")
	if err != nil {
		t.Fatal(err)
	}
	form := url.Values{}
	for _, name := range regexp.MustCompile(` name="([^"]+)"`).FindAllStringSubmatch(string(page), -1) {
		form.Set(name[1], "1")
	}
	for _, name := range []string{"p95", "idle", "down-window"} {
		form.Set(name, form.Get(name)+"m")
	}
	policy, err := policyOf(webtest.Post(form).Form())
	for f, value := range reflect.ValueOf(policy).Fields() {
		if err != nil || value.IsZero() || !strings.Contains(string(page), "."+f.Name+"}}") {
			t.Errorf("the form does not carry %s (%v)", f.Name, err)
		}
	}
}

func TestErrorsNameFieldsAndNotFlags(t *testing.T) {
	for _, p := range []cluster.Autoscale{{Min: 5, Max: 2}, {Max: 2, HostCPUPercent: 101}, {Max: 2, InFlight: 1e7}, {Max: 2, P95: time.Hour},
		{Max: 2, Idle: 1}, {Max: 2, DownWindow: 1000 * time.Hour}, {Max: 2, Query: "up"}} {
		if err := nameFields(p.Validate()); err == nil || strings.Contains(err.Error(), "--") {
			t.Errorf("%+v: %v", p, err)
		}
	}
}
