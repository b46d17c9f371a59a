package setting

import (
	"strings"
	"testing"
)

func TestExamplesAreCanonical(t *testing.T) {
	for _, k := range Keys() {
		if got, err := k.Parse(k.Example); !k.File && (err != nil || !strings.HasPrefix(got, k.Example)) {
			t.Errorf("%s=%s gives %q, %v", k.Name, k.Example, got, err)
		}
	}
}

// The server parses a value, and the store parses the result again.
func FuzzParseIsIdempotent(f *testing.F) {
	for _, k := range Keys() {
		f.Add(k.Example)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, k := range Keys() {
			once, err := k.Parse(text)
			if err != nil {
				continue
			}
			if twice, err := k.Parse(once); err != nil || twice != once {
				t.Errorf("%s: %q gives %q, then %q, %v", k.Name, text, once, twice, err)
			}
		}
	})
}

func TestBadBackupSettingsAreRefused(t *testing.T) {
	for name, values := range map[string]string{BackupDays: "0 -1 91 7d", BackupTime: "24:00 3 3pm 03:60 03:30+01:00"} {
		k, _ := Find(name)
		for value := range strings.FieldsSeq(values) {
			if _, err := k.Parse(value); err == nil {
				t.Errorf("%s=%s is accepted", name, value)
			}
		}
	}
}
