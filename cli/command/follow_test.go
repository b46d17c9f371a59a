package command

import (
	"flag"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
)

func TestReportDoesNotCallABrokenAppLive(t *testing.T) {
	var out strings.Builder
	none := func(string) string { return "" }
	in := &Invocation{Context: cli.NewContext(cli.NewApp(), &flag.FlagSet{}, nil),
		Program: &Program{Env: none, Out: display.NewOutput(&out, io.Discard, none)}}
	err := in.Report(&api.DeployResult{Release: 1, Deployment: "d-1", URL: "https://blog.test", Problem: "web.1 crashed on GET /"}, time.Second)
	if err != nil || !strings.HasPrefix(out.String(), "! v1 is deployed, but web.1 crashed on GET /  https://blog.test") {
		t.Errorf("%q, %v", &out, err)
	}
}
