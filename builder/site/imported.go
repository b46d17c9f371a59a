package site

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"slices"
	"strings"
)

// ImportedVariable is the environment variable that holds Imported.Encode of a site.
const ImportedVariable = "SITE_RULES"

// Imported holds rules that the build converted from netlify.toml or vercel.json, in the formats of _redirects and
// _headers. The site's own files take precedence.
type Imported struct{ Redirects, Headers string }

// Unused returns the lines that have no effect.
func (in Imported) Unused() []Unused {
	_, unused := in.parse()
	return unused
}

func (in Imported) parse() (rules, []Unused) {
	redirects, headers := ruleLines{file: redirectsFile, text: in.Redirects}, ruleLines{file: headersFile, text: in.Headers}
	r := rules{redirects: parseRedirects(&redirects), headers: parseHeaders(&headers)}
	return r, append(redirects.unused, headers.unused...)
}

// Encode returns in as one word that needs no quoting in a Dockerfile.
func (in Imported) Encode() string {
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	_, _ = io.WriteString(z, in.Redirects+"\x00"+in.Headers) // writes to a buffer cannot fail
	_ = z.Close()
	return base64.RawURLEncoding.EncodeToString(zipped.Bytes())
}

// addImported adds the rules that Imported.Encode returned, if any. The first redirect wins, and the last header.
func (rs *rules) addImported(encoded string) error {
	if encoded == "" {
		return nil
	}
	z, err := gzip.NewReader(base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(encoded)))
	if err != nil {
		return fmt.Errorf("read %s: %w", ImportedVariable, err)
	}
	text, err := io.ReadAll(io.LimitReader(z, 4*maxRulesBytes))
	if err != nil {
		return fmt.Errorf("read %s: %w", ImportedVariable, err)
	}
	var in Imported
	in.Redirects, in.Headers, _ = strings.Cut(string(text), "\x00")
	more, _ := in.parse() // the build has left out the unused lines
	rs.redirects, rs.headers = append(rs.redirects, more.redirects...), slices.Concat(more.headers, rs.headers)
	return nil
}
