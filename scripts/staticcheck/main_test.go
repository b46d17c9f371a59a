package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestVetReportsTheFindingsOfBothTools(t *testing.T) {
	tool := filepath.Join(t.TempDir(), "staticcheck")
	if out, err := exec.Command("go", "build", "-buildvcs=false", "-o", tool, ".").CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	out, err := exec.Command("go", "vet", "-C", "testdata/findings", "-vettool", tool, ".").CombinedOutput()
	if err == nil {
		t.Error("go vet succeeded despite findings")
	}
	findings := slices.Collect(strings.Lines(string(out)))
	for _, file := range []string{"findings.go", "findings_test.go", "statements.go"} {
		source, err := os.ReadFile(filepath.Join("testdata", "findings", file))
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(string(source), "\n") {
			_, want, ok := strings.Cut(line, "// want ")
			if !ok {
				continue
			}
			position, before := fmt.Sprintf("%s:%d:", file, i+1), len(findings)
			findings = slices.DeleteFunc(findings, func(finding string) bool {
				return strings.Contains(finding, position) && strings.Contains(finding, want)
			})
			if len(findings) == before {
				t.Errorf("%s no finding with %q", position, want)
			}
		}
	}
	if len(findings) > 0 {
		t.Errorf("unexpected output:\n%s", strings.Join(findings, ""))
	}
}

func TestExemptFilesExist(t *testing.T) {
	for _, path := range exemptFiles() {
		if _, err := os.Stat(filepath.Join("../..", path)); err != nil {
			t.Errorf("exempt.txt: %v: update or remove its line", err)
		}
	}
}
