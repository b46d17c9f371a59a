package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"paas/identity/release/version"
)

// buildPackages writes a deb and an rpm with nFPM. They hold files only and run no script: "paas install" sets the
// service up.
func (j *job) buildPackages(t target, files []file) error {
	var contents []map[string]any
	for i, f := range files {
		source := filepath.Join(j.work, "content-"+strconv.Itoa(i))
		if err := os.WriteFile(source, f.data, 0o644); err != nil {
			return err
		}
		contents = append(contents, map[string]any{"src": source, "dst": installedPath(f.name),
			"file_info": map[string]any{"mode": int(f.mode()), "mtime": j.time}})
	}
	config, err := json.Marshal(map[string]any{ // JSON is YAML
		"name": "paas", "arch": t.goarch, "version": j.packageVersion(), "section": "admin", "maintainer": j.maintainer,
		"description": "Platform that runs apps on your own Linux hosts", "recommends": []string{"git"},
		"mtime": j.time, "rpm": map[string]any{"buildhost": "localhost"}, "contents": contents,
	})
	if err != nil {
		return err
	}
	path := filepath.Join(j.work, "nfpm.yaml")
	if err := os.WriteFile(path, config, 0o644); err != nil {
		return err
	}
	for _, format := range []string{"deb", "rpm"} {
		_, err := output([]string{"GOOS=", "GOARCH="}, "go", "-C", "scripts/nfpm", "tool", "nfpm", "package",
			"--config", path, "--packager", format, "--target", filepath.Join(j.dir, j.name(t, format)))
		if err != nil {
			return err
		}
	}
	return nil
}

// installedPath returns the path at which a package installs a file of the archive.
func installedPath(name string) string {
	switch name {
	case "paas":
		return "/usr/bin/paas"
	case "completions/paas.bash":
		return "/usr/share/bash-completion/completions/paas"
	case "completions/paas.fish":
		return "/usr/share/fish/vendor_completions.d/paas.fish"
	case "completions/paas.zsh":
		return "/usr/share/zsh/site-functions/_paas"
	}
	if strings.HasPrefix(name, "man/") {
		return "/usr/share/" + name
	}
	return "/usr/share/doc/paas/" + name
}

// packageVersion returns a semantic version. Builds without a tag are ordered by the time of their commit.
func (j *job) packageVersion() string {
	stamp := j.time.Format("20060102150405")
	if version.IsDevelopment(j.version) {
		number, commit, _ := strings.Cut(j.version, "+")
		return number + "." + stamp + ".g" + commit
	}
	if regexp.MustCompile(`^v?\d+\.\d+\.\d+($|[-+])`).MatchString(j.version) {
		return j.version
	}
	return "0.0.0-" + stamp + ".g" + strings.NewReplacer("+", "-", ".", "-").Replace(j.version)
}
