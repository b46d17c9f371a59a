package scale

import (
	"net/url"
	"strings"
	"testing"

	"paas/cluster"
	"paas/ui/web/webtest"
)

func TestTheSizeFormChangesWhatWasEdited(t *testing.T) {
	for edit, want := range map[string]string{
		"memory=1024": "memory 1024M, reservation 32M", "reservation=": "memory 512M", "reservation=64": "reservation 64M",
		"swap=": "swap off", "cpu_limit=0.5": "cpu_limit 0.5", "memory=": "refused", "restart_above=x": "refused", "cpu=-1": "refused",
	} {
		values := url.Values{}
		for _, f := range sizeFields(cluster.ManualSettings{MemoryBytes: 512 << 20, ReservedBytes: 32 << 20, SwapBytes: 1 << 30}) {
			values.Set(f.Name, f.Value)
			values.Set("old-"+f.Name, f.Value)
		}
		name, value, _ := strings.Cut(edit, "=")
		values.Set(name, value)
		form := webtest.Post(values).Form()
		got := strings.Join(editedSizes(form).DescribeSizes(), ", ")
		if form.Err() != nil {
			got = "refused"
		}
		if got != want {
			t.Errorf("%s: got %s", edit, got)
		}
	}
}
