package api_test

import (
	"strings"
	"testing"

	"paas/api"
)

func TestValuesStayTextInCSV(t *testing.T) {
	r := api.QueryResult{Columns: []string{"=a", "b"}, Rows: [][]*string{{new("=1+1"), nil}, {new("-1.5"), new("\t@x")}, {new("-1+2"), new("a,\"b")}}}
	var got strings.Builder
	if err := r.WriteCSV(&got); err != nil || got.String() != "'=a,b\n'=1+1,\n-1.5,'\t@x\n'-1+2,\"a,\"\"b\"\n" {
		t.Errorf("got %q, %v", &got, err)
	}
}
