package detect

import (
	"strings"
	"testing"
)

// The parser would need an hour for each of these, so a regression ends in the timeout of go test.
func TestManifestRefusesDepthAtOnce(t *testing.T) {
	const n = 60_000
	deep := strings.Repeat("a.", n) + "a"
	for name, text := range map[string]string{
		"dotted key": deep + " = 1\n", "table": "[" + deep + "]\n", "quoted key": strings.Repeat(`"a".`, n) + "a = 1\n",
		"spaced key": strings.Repeat("a . ", n) + "a = 1\n", "arrays": "a = " + strings.Repeat("[", n), "inline": "a = " + strings.Repeat("{a = ", n),
		"dotted inline": "a = { " + deep + " = 1 }\n", "tables of tables": strings.Repeat("[", n) + "a",
		"after two quotes": "x = \"\"\"a\"\"\"\"\"\n" + deep + " = 1\n", "after an escape": "x = \"\\\\\" # \"\n" + deep + " = 1\n",
		"after a literal": `x = '\'` + "\n" + deep + " = 1\n", "after an open string": "x = \"\n" + deep + " = 1\n",
	} {
		t.Run(name, func(t *testing.T) {
			_, err := ParseManifest([]byte(text))
			refusal(t, err, "paas.toml line", "nested", "paas help paas.toml")
		})
	}
}

func TestManifestMayHoldManyDots(t *testing.T) {
	dots := strings.Repeat(".", 100)
	text := "# " + dots + "\n[env]\nA = \"" + dots + "\\\"" + dots + "\"\nB = '" + dots + "'\nC = \"\"\"\n" + dots + "\n\"\"\" # " + dots + "\n"
	m, err := ParseManifest([]byte(text))
	if err != nil || m.Env["A"] != dots+`"`+dots || m.Env["B"] != dots || m.Env["C"] != dots+"\n" {
		t.Fatalf("%v %v", m, err)
	}
}

// A list of long words is no list of keys. Parsing it as one would not end before the timeout of go test.
func TestLinesOfAListAreFoundAtOnce(t *testing.T) {
	text := "[env]\nA = [\n\"" + strings.Repeat("a.", 100_000) + "=\",\n]\n"
	_, err := ParseManifest([]byte(text))
	refusal(t, err, "must be a string")
}
