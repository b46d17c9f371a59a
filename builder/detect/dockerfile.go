package detect

import (
	"bytes"
	"fmt"
	"io/fs"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/buildkit/frontend/dockerfile/parser"
	"github.com/moby/buildkit/frontend/dockerfile/shell"

	"paas/builder/plain"
	"paas/cluster"
	"paas/cluster/format"
)

// DockerfileRules are what a Dockerfile may ask for beyond its own steps. The
// engine serves some instructions by itself, with the host's network and the
// host's images, and would do so for everybody who may push.
type DockerfileRules struct {
	File string            // its name, for errors
	Args map[string]string // build arguments
	// Target is the stage that becomes the image; "" means the last one.
	Target string
	// HostNetwork is set where the operator lent builds the host's own network:
	// what the engine fetches is then nothing that a step could not.
	HostNetwork bool
	// Modern is set for engines whose own frontend knows here-documents.
	Modern bool
	// Ours reports whether an image is one of the product's.
	Ours func(ref string) bool
}

// DockerfileUse lists the images and arguments that a Dockerfile names.
type DockerfileUse struct {
	Bases []string // FROM: their ONBUILD instructions run, too
	Other []string // COPY --from and RUN --mount
	// Args are the build arguments that stages declare. True marks those of the stage that
	// becomes the image, whose history shows their values.
	Args map[string]bool
	// Stages has the names of the stages, in lower case.
	Stages map[string]bool
}

// dockerfileReader checks one Dockerfile.
type dockerfileReader struct {
	DockerfileRules
	DockerfileUse
	lex  *shell.Lex
	args map[string]string // known to FROM
	// varying marks the args whose value differs between versions of BuildKit.
	varying map[string]bool
	line    int
	begun   bool // a FROM was read
	kept    bool // the stage becomes the image, as far as was read
}

// dockerfileLimit bounds a Dockerfile; real ones have a few kilobytes.
const dockerfileLimit = 1 << 20

// ReadDockerfile returns the tree's own Dockerfile.
func ReadDockerfile(fsys fs.FS, name string) ([]byte, error) {
	info, err := fs.Stat(fsys, name)
	if err != nil {
		return nil, Failed("dockerfile", "cannot read %s", name).Wrap(err)
	}
	if info.Size() > dockerfileLimit {
		return nil, Failed("dockerfile", "%s is larger than %s", name, format.Bytes(dockerfileLimit))
	}
	text, err := fs.ReadFile(fsys, name)
	if err != nil {
		return nil, Failed("dockerfile", "cannot read %s", name).Wrap(err)
	}
	if _, err := buildTools[dockerfileName].read(dockerfileName, name, text); err != nil {
		return nil, err
	}
	return text, nil
}

// Check reads a Dockerfile as its build will. It refuses what asks the engine to
// reach where the build's own steps cannot. A here-document is refused where it
// is not known: its text would be instructions that were not checked.
func (r DockerfileRules) Check(text []byte) (DockerfileUse, error) {
	named, err := r.syntax(text)
	if err != nil {
		return DockerfileUse{}, err
	}
	parsed, err := parser.Parse(bytes.NewReader(text))
	if err != nil {
		return DockerfileUse{}, Failed("dockerfile", "cannot parse %s", r.File).Because("%s", plain.Line(err.Error())).Wrap(err)
	}
	d := &dockerfileReader{DockerfileRules: r, lex: shell.NewLex(parsed.EscapeToken), args: platformArgs()}
	d.varying = map[string]bool{"TARGETSTAGE": true}
	for name := range d.args {
		if given, ok := r.Args[name]; ok { // predefined arguments need no ARG
			d.args[name] = given
		}
	}
	d.DockerfileUse.Args, d.Stages = map[string]bool{}, map[string]bool{}
	for _, n := range parsed.AST.Children {
		d.line = n.StartLine
		if err := d.instruction(n); err != nil {
			return DockerfileUse{}, err
		}
		if len(n.Heredocs) > 0 && !r.heredocs(named) {
			return DockerfileUse{}, d.refuse("this Docker version does not support here-documents").WithHint("start the file with: # syntax=docker/dockerfile:1")
		}
	}
	return d.DockerfileUse, nil
}

// CheckTriggers reads the ONBUILD instructions of a base image.
func (r DockerfileRules) CheckTriggers(base string, triggers []string) (DockerfileUse, error) {
	r.File = "an ONBUILD instruction of image " + base
	var use DockerfileUse
	for _, t := range triggers {
		one, err := r.Check([]byte(t))
		if err != nil {
			return use, err
		}
		use.Other = append(use.Other, one.Other...)
	}
	return use, nil
}

func platformArgs() map[string]string {
	p := "linux/" + runtime.GOARCH
	return map[string]string{
		"BUILDPLATFORM": p, "BUILDOS": "linux", "BUILDARCH": runtime.GOARCH, "BUILDVARIANT": "",
		"TARGETPLATFORM": p, "TARGETOS": "linux", "TARGETARCH": runtime.GOARCH, "TARGETVARIANT": "",
	}
}

// syntaxRE finds every spelling of the directive that some engine honours.
var syntaxRE = cluster.Pattern(`(?i)^[\s\x{feff}]*(?:#|//)\s*syntax\s*=\s*(\S+)`)

// frontendRE is the Dockerfile frontend's own images.
var frontendRE = cluster.Pattern(`^(docker\.io/)?docker/dockerfile(-upstream)?([:@][a-zA-Z0-9._:-]+)?$`)

// heredocRE is the frontend's tags that know here-documents.
var heredocRE = cluster.Pattern(`^(docker\.io/)?docker/dockerfile(-upstream)?(:(latest|labs|master|1(\.([4-9]|[1-9][0-9]+)(\.[0-9]+)?)?(-labs)?))?$`)

func (r DockerfileRules) heredocs(syntax string) bool {
	return syntax == "" && r.Modern || heredocRE().MatchString(syntax)
}

// syntax returns the frontend that a Dockerfile names. It refuses programs of
// others in its place: they run inside the builder and choose freely what it does.
func (r DockerfileRules) syntax(text []byte) (string, error) {
	named, _, _, _ := parser.DetectSyntax(text)
	all := []string{named}
	for line := range strings.Lines(string(text)) {
		if m := syntaxRE().FindStringSubmatch(line); m != nil {
			all = append(all, m[1])
		} else if t := strings.TrimSpace(line); t != "" && !strings.HasPrefix(t, "#") && !strings.HasPrefix(t, "//") {
			break
		}
	}
	for _, name := range all {
		if name != "" && !frontendRE().MatchString(name) {
			return "", Failed("dockerfile", "%s: syntax %s is not allowed", r.File, plain.Quote(name)).
				Because("a custom frontend runs inside the builder").WithHint("use docker/dockerfile, or remove the line")
		}
	}
	return named, nil
}

func (d *dockerfileReader) instruction(n *parser.Node) error {
	words := following(n)
	switch strings.ToLower(n.Value) {
	case "arg":
		d.arg(words)
	case "from":
		return d.from(words, n.Flags)
	case "add":
		if err := d.add(words); err != nil {
			return err
		}
		return d.flags(n.Flags)
	case "copy", "run":
		return d.flags(n.Flags)
	case "onbuild":
		if n.Next != nil && len(n.Next.Children) > 0 {
			return d.instruction(n.Next.Children[0])
		}
	}
	return nil
}

// following are the words after an instruction.
func following(n *parser.Node) []string {
	var words []string
	for w := n.Next; w != nil; w = w.Next {
		words = append(words, w.Value)
	}
	return words
}

// arg learns what FROM may use, which comes before the first one, and what stages declare.
func (d *dockerfileReader) arg(words []string) {
	for _, w := range words {
		name, value, hasDefault := strings.Cut(w, "=")
		if d.begun {
			d.DockerfileUse.Args[name] = d.DockerfileUse.Args[name] || d.kept
			continue
		}
		// Without a default, old versions clear an earlier value, and new ones keep it.
		d.varying[name] = d.varies(value) || !hasDefault && (d.varying[name] || d.args[name] != "")
		if given, ok := d.DockerfileRules.Args[name]; ok {
			value, d.varying[name] = given, false
		} else if expanded, err := d.expand(value); err == nil {
			value = expanded
		}
		d.args[name] = value
	}
}

func (d *dockerfileReader) expand(word string) (string, error) {
	var env []string
	for k, v := range d.args {
		env = append(env, k+"="+v)
	}
	out, _, err := d.lex.ProcessWord(word, shell.EnvsFromSlice(env))
	return out, err
}

func (d *dockerfileReader) from(words, flags []string) error {
	d.begun = true
	if len(words) == 0 {
		return nil
	}
	for _, f := range flags {
		if name, value, _ := strings.Cut(unquoted(f), "="); name == "--platform" {
			if p, err := d.expand(value); err != nil || !samePlatform(p) {
				return d.refuse("platform %s does not match this node", plain.Quote(value)).WithHint("remove --platform, or use --platform=$BUILDPLATFORM")
			}
		}
	}
	if d.varies(words[0]) {
		return d.refuse("the image of FROM %s depends on the version of Docker", plain.Quote(words[0])).
			WithHint("declare each ARG once, with a default; do not declare predefined ones such as TARGETARCH, or use TARGETSTAGE")
	}
	ref, err := d.expand(words[0])
	if err != nil {
		return d.refuse("cannot parse FROM %s", plain.Quote(words[0])).Because("%s", plain.Line(err.Error())).Wrap(err)
	}
	if err := d.image(ref); err != nil {
		return err
	}
	if ref != "scratch" && !d.Stages[strings.ToLower(ref)] {
		d.Bases = append(d.Bases, ref)
	}
	name := ""
	if len(words) == 3 && strings.EqualFold(words[1], "as") {
		name = strings.ToLower(words[2])
		d.Stages[name] = true
	}
	d.kept = d.Target == "" || strings.EqualFold(name, d.Target)
	if d.Target == "" { // the stages before were not the last one
		for arg := range d.DockerfileUse.Args {
			d.DockerfileUse.Args[arg] = false
		}
	}
	return nil
}

// samePlatform reports whether images of a platform run here without emulation.
func samePlatform(p string) bool {
	arch := map[string]string{"x86_64": "amd64", "aarch64": "arm64"}
	parts := strings.Split(strings.ToLower(p), "/")
	if a, ok := arch[parts[len(parts)-1]]; ok {
		parts[len(parts)-1] = a
	}
	switch {
	case p == "" || len(parts) == 1:
		return p == "" || parts[0] == "linux" || parts[0] == "local" || parts[0] == runtime.GOARCH
	default:
		return parts[0] == "linux" && parts[1] == runtime.GOARCH
	}
}

// remoteStarts begin the sources that ADD fetches.
var remoteStarts = []string{"http://", "https://", "git://", "ssh://", "git@", "github.com/"}

// remoteRE is every URL and git's user@host:path.
var remoteRE = cluster.Pattern(`^([a-z0-9+.-]+://|[a-z0-9_.-]+@[a-z0-9_.-]+:)`)

// add refuses sources that the engine would fetch, over the host's network: its
// loopback services and the cloud's metadata answer there, and a redirect leads
// there from anywhere. A variable may hold what a base image says, so a source
// that begins with one can be anything.
func (d *dockerfileReader) add(words []string) error {
	if d.HostNetwork || len(words) == 0 {
		return nil
	}
	for _, source := range words[:len(words)-1] {
		known, _, variable := strings.Cut(strings.ToLower(unquoted(source)), "$")
		if remoteRE().MatchString(known) || slices.ContainsFunc(remoteStarts, func(s string) bool { return strings.HasPrefix(known, s) }) {
			return d.refuse("ADD %s is not allowed", plain.Quote(source)).
				Because("Docker would fetch it over the host network instead of the build network").
				WithHint("download it in a step (RUN curl -fsSLO …), or add the file to the repository")
		}
		if variable && slices.ContainsFunc(remoteStarts, func(s string) bool { return strings.HasPrefix(s, known) }) {
			return d.refuse("ADD %s is not allowed", plain.Quote(source)).
				Because("the variable may contain a URL, which Docker would fetch over the host network").
				WithHint("start the file name with ./")
		}
	}
	return nil
}

// unquoted is a word without quotes and escapes, for comparing with names that
// have none.
func unquoted(word string) string {
	return strings.NewReplacer(`"`, "", `'`, "", `\`, "", "`", "").Replace(word)
}

// flags refuses what a step may not ask for.
func (d *dockerfileReader) flags(flags []string) error {
	for _, f := range flags {
		name, value, _ := strings.Cut(unquoted(f), "=")
		switch name = strings.ToLower(name); {
		case name == "--from":
			if err := d.source(value); err != nil {
				return err
			}
		case name == "--mount":
			for _, field := range strings.Split(value, ",") {
				if key, from, _ := strings.Cut(strings.TrimSpace(field), "="); strings.EqualFold(strings.TrimSpace(key), "from") {
					if err := d.source(strings.TrimSpace(from)); err != nil {
						return err
					}
				}
			}
		case name == "--network" && !strings.EqualFold(value, "none") && !strings.EqualFold(value, "default") && !d.HostNetwork,
			name == "--security" && !strings.EqualFold(value, "sandbox"), name == "--device":
			return d.refuse("%s is not allowed", plain.Quote(f)).Because("builds have no privileges on the host").WithHint("remove it")
		}
	}
	return nil
}

// source is a stage or image to copy from.
func (d *dockerfileReader) source(ref string) error {
	if strings.Contains(ref, "$") {
		return d.refuse("cannot resolve from %s", plain.Quote(ref)).Because("the source of a copy cannot be a variable").
			WithHint("give the image its own stage: FROM … AS name")
	}
	if err := d.image(ref); err != nil {
		return err
	}
	if _, err := strconv.Atoi(ref); err != nil && !d.Stages[strings.ToLower(ref)] {
		d.Other = append(d.Other, ref)
	}
	return nil
}

// image refuses the product's own images: the engine has all apps' of them and
// asks for no password.
func (d *dockerfileReader) image(ref string) error {
	if !d.Ours(ref) {
		return nil
	}
	return d.refuse("this app may not use image %s", plain.Quote(ref)).Because("%s", ownedElsewhere).WithHint(publishHint)
}

// Said of images of this cluster's registry.
const (
	ownedElsewhere = "images in the cluster's registry are private to their apps"
	publishHint    = "publish shared images to your own registry"
)

// NotYours refuses an image of this cluster that belongs to another app.
func NotYours(ref string) error {
	return Failed("image", "this app may not use image %s", plain.Quote(ref)).Because("%s", ownedElsewhere).WithHint(publishHint)
}

func (d *dockerfileReader) refuse(format string, args ...any) *cluster.Error {
	return Failed("dockerfile", "%s line %d: %s", d.File, d.line, fmt.Sprintf(format, args...))
}
