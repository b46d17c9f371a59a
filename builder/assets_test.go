package builder

import (
	"strings"
	"testing"
)

func TestNoProgramOrDocumentOutlivesItsBuild(t *testing.T) {
	for want, names := range map[bool]string{
		true:  "app-1.js app-1.js.map a/b.css.br logo.PNG font.woff2 de-1.json",
		false: "a.php a.PHP a.phtml a.jsp a.py a.cgi run a.htm a.html.gz dump.sql.gz key.pem a.pdf .git/a.js manifest-1.json",
	} {
		for name := range strings.FieldsSeq(names) {
			if mayOutliveBuild(name) != want {
				t.Errorf("%s: want %t", name, want)
			}
		}
	}
}
