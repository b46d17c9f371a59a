package service

import (
	"encoding/json"
	"testing"
)

func TestAnOlderHostGetsNoBucketForARestoreTest(t *testing.T) {
	for _, sent := range []Restore{{URL: "https://s3.example.com/b", Secret: "s"}, {URL: "https://s3.example.com/b", Secret: "s", Test: true}} {
		var got Restore
		var older plainRestore
		data, err := json.Marshal(sent)
		if err != nil || json.Unmarshal(data, &got) != nil || json.Unmarshal(data, &older) != nil {
			t.Fatalf("%s: %v", data, err)
		}
		if got != sent || (older.URL == "") != sent.Test {
			t.Errorf("sent %+v, got %+v; an older version reads the URL %q", sent, got, older.URL)
		}
	}
}
