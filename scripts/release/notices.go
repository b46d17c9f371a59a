package main

import (
	"bytes"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const noticesFile = "THIRD_PARTY_NOTICES"

var noticeName = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents|unlicense)([._-].*)?$`)

// thirdPartyNotices returns the license and notice files of Go and of every module in the program in dir. It includes
// those of subdirectories with imported packages, where modules keep the licenses of code that they have copied.
func thirdPartyNotices(t target, dir string) ([]byte, error) {
	const format = `{{with .Module}}{{if not (or .Main (eq .Path "paas"))}}` +
		"{{.Path}} {{.Version}}\t{{.Dir}}\t{{$.Dir}}\n{{end}}{{end}}"
	listed, err := output(t.env(), "go", "-C", dir, "list", "-deps", "-f", format, ".")
	if err != nil {
		return nil, err
	}
	goroot, err := output(t.env(), "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	dirs := map[string]map[string]bool{"Go": {strings.TrimSpace(string(goroot)): true}} // by module
	for line := range strings.Lines(string(listed)) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		if len(fields) != 3 {
			continue
		}
		if dirs[fields[0]] == nil {
			dirs[fields[0]] = map[string]bool{}
		}
		for dir := fields[2]; len(dir) >= len(fields[1]); dir = filepath.Dir(dir) {
			dirs[fields[0]][dir] = true
		}
	}
	notices := bytes.NewBufferString("paas includes the following software.\n")
	for _, module := range slices.Sorted(maps.Keys(dirs)) {
		fmt.Fprintf(notices, "\n%s\n%s\n", strings.Repeat("=", 78), module)
		found, err := appendNotices(notices, slices.Sorted(maps.Keys(dirs[module])))
		if err != nil {
			return nil, err
		}
		if found == 0 {
			fmt.Fprintf(os.Stderr, "warning: %s has no license file\n", module)
			notices.WriteString("\nThe module has no license file.\n")
		}
	}
	return notices.Bytes(), nil
}

func appendNotices(to *bytes.Buffer, dirs []string) (found int, err error) {
	for _, dir := range dirs {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return 0, err
		}
		for _, e := range entries {
			if e.IsDir() || !noticeName.MatchString(e.Name()) || strings.HasSuffix(e.Name(), ".go") {
				continue
			}
			text, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if err != nil {
				return 0, err
			}
			fmt.Fprintf(to, "\n%s\n", text)
			found++
		}
	}
	return found, nil
}

// component is an entry of a CycloneDX document.
type component struct {
	Type    string              `json:"type"`
	Name    string              `json:"name"`
	Version string              `json:"version"`
	PURL    string              `json:"purl,omitempty"`
	Hashes  []map[string]string `json:"hashes,omitempty"`
}

// sbom returns the modules that the linker recorded in a binary, as a CycloneDX document.
func (j *job) sbom(t target, binary []byte) ([]byte, error) {
	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return nil, err
	}
	library := func(path, version string) component {
		return component{Type: "library", Name: path, Version: version,
			PURL: "pkg:golang/" + path + "@" + strings.ReplaceAll(version, "+", "%2B")}
	}
	components := []component{library("stdlib", strings.TrimPrefix(info.GoVersion, "go"))}
	for _, m := range info.Deps {
		components = append(components, library(m.Path, m.Version))
	}
	product := component{Type: "application", Name: "paas-" + t.goos + "-" + t.goarch, Version: j.version,
		Hashes: []map[string]string{{"alg": "SHA-256", "content": fmt.Sprintf("%x", sha256.Sum256(binary))}}}
	return json.MarshalIndent(map[string]any{
		"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "components": components,
		"metadata": map[string]any{"timestamp": j.time.Format(time.RFC3339), "component": product},
	}, "", "  ")
}
