package replica

import (
	"strings"
	"testing"

	"paas/api/mesh"
	"paas/cluster"
)

func TestPasswordsAndFilesAreMasked(t *testing.T) {
	long := "key-" + strings.Repeat("k", 2*checkOutputBytes)
	secrets := secretsOf(&mesh.Assignment{
		Env: map[string]cluster.Redacted{"DATABASE_URL": "postgres://ann:s%40lt@db.internal/app", "CACHE": "redis://:r3d@cache",
			"JDBC": "jdbc:postgresql://db/app?user=ann&password=j4va&ssl=false", "A": "abcdefgh", "B": "efghijkl", "MODE": "on",
			"PORT": "123456"},
		Files: []mesh.File{{Content: []byte("token-in-file\n")}, {Content: mesh.FileContent(long)},
			{Content: []byte("[db]\n  secret = \"two words\"\nrequirepass valkey-pw\ndb:5432:app:ann:pgpass-pw\nurl: amqp://u:mq@mq\n")}},
	})
	for output, want := range map[string]string{
		"ann is on port 123456":              "ann is on port 123456",
		"postgres://ann:s%40lt@other failed": "postgres://ann:*@other failed",
		"wrong: s@lt, r3d, j4va, mq":         "wrong: *, *, *, *",
		"got token-in-file.":                 "got *.",
		"line 2: secret = \"two words\"":     "line 2: *",
		"two words, valkey-pw, pgpass-pw":    "*, *, *",
		"overlap abcdefghijkl":               "overlap *",
		("cut " + long)[:checkOutputBytes]:   "cut *",
	} {
		got := mask(output, secrets, cutSecret(output, secrets))
		if got = strings.ReplaceAll(got, cluster.Redacted("").String(), "*"); got != want {
			t.Errorf("%.60q: got %.60q, want %q", output, got, want)
		}
	}
}

func FuzzMask(f *testing.F) {
	f.Add("a://u:pw@h\nkey = abcdefg", "pw abcdefg")
	f.Fuzz(func(t *testing.T, content, output string) {
		secrets := secretsOf(&mesh.Assignment{Files: []mesh.File{{Content: mesh.FileContent(content)}}})
		for part := range strings.SplitSeq(mask(output, secrets, cutSecret(output, secrets)), cluster.Redacted("").String()) {
			for _, secret := range secrets {
				if strings.Contains(part, secret) && !strings.Contains(output, "•") {
					t.Errorf("%q remains in %q", secret, part)
				}
			}
		}
	})
}
