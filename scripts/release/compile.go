package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// maxClientBytes limits the binary for macOS and Windows.
const maxClientBytes = 40_000_000

// target is a platform.
type target struct{ goos, goarch string }

// env returns the environment of the go command. It overrides everything that would change the binary.
func (t target) env() []string {
	return []string{"GOOS=" + t.goos, "GOARCH=" + t.goarch, "CGO_ENABLED=0", "GOAMD64=v1", "GOARM64=v8.0",
		"GOEXPERIMENT=", "GOWORK=off", "GOFLAGS=-trimpath -gcflags=all=-dwarf=false"}
}

// output runs a program with env added to the environment, and returns its standard output.
func output(env []string, program string, args ...string) ([]byte, error) {
	cmd := exec.Command(program, args...)
	cmd.Env, cmd.Stdin, cmd.Stderr = append(os.Environ(), env...), os.Stdin, os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w\n%s", program, args[0], err, out)
	}
	return out, nil
}

func (j *job) binaryPath(t target) string { return filepath.Join(j.work, "paas-"+t.goos+"-"+t.goarch) }

// compile returns the binary of a platform.
func (j *job) compile(t target) (file, error) {
	link := fmt.Sprintf("-s -w -X paas/cli.version=%s -X paas/cli.releaseKey=%s -X paas/cli.releaseURL=%s",
		j.version, j.publicKey, j.url)
	args := []string{"build", "-ldflags", link, "-o", j.binaryPath(t)}
	if t.goos == "linux" {
		overlay, err := j.siteServer(t)
		if err != nil {
			return file{}, err
		}
		args = append(args, "-overlay", overlay)
	}
	if _, err := output(t.env(), "go", append(args, ".")...); err != nil {
		return file{}, err
	}
	data, err := os.ReadFile(j.binaryPath(t))
	if t.goos != "linux" && len(data) > maxClientBytes {
		return file{}, fmt.Errorf("the client has %d bytes, the limit is %d", len(data), maxClientBytes)
	}
	if t.goos == "windows" {
		return file{name: "paas.exe", data: data, executable: true}, err
	}
	return file{name: "paas", data: data, executable: true}, err
}

// siteServer builds the file server of static sites. It returns an overlay in which builder/siteprogram has that file
// and none from other builds.
func (j *job) siteServer(t target) (overlay string, err error) {
	path := filepath.Join(j.work, "site-server")
	_, err = output(t.env(), "go", "build", "-buildvcs=false", "-ldflags", "-s -w", "-o", path, "./builder/site/program")
	if err != nil {
		return "", err
	}
	program, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	if err := os.WriteFile(path+".gz", gzipped(program), 0o644); err != nil {
		return "", err
	}
	replace := map[string]string{}
	others, _ := filepath.Glob("builder/siteprogram/*.gz") // the pattern is valid
	for _, name := range others {
		replace[name] = ""
	}
	replace["builder/siteprogram/server-"+t.goarch+".gz"] = path + ".gz"
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay = filepath.Join(j.work, "overlay.json")
	return overlay, os.WriteFile(overlay, text, 0o644)
}

// manuals returns the completions and man pages, which a binary for this machine generates.
func (j *job) manuals() (files []file, err error) {
	native := target{runtime.GOOS, runtime.GOARCH}
	if _, err := j.compile(native); err != nil {
		return nil, err
	}
	for _, shell := range []string{"bash", "fish", "zsh"} {
		script, err := output(nil, j.binaryPath(native), "completion", shell)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name: "completions/paas." + shell, data: script})
	}
	dir := filepath.Join(j.work, "man")
	if _, err := output(nil, j.binaryPath(native), "help", "--quiet", "--man", dir); err != nil {
		return nil, err
	}
	pages, err := os.ReadDir(dir)
	for _, page := range pages {
		text, err := os.ReadFile(filepath.Join(dir, page.Name()))
		if err != nil {
			return nil, err
		}
		section := strings.TrimPrefix(filepath.Ext(page.Name()), ".")
		files = append(files, file{name: "man/man" + section + "/" + page.Name() + ".gz", data: gzipped(text)})
	}
	return files, err
}
