package compose

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"paas/cluster"
)

// The limits of LoadText. Aliases, extends, variables and port ranges each multiply the memory that a text needs.
const (
	maxTextBytes, maxTextEnvBytes = 256 << 10, 32 << 10
	maxTextNodes, maxTextServices = 5000, 50
	// maxTextExpansion limits the bytes that aliases produce, and separately those that variables produce.
	maxTextExpansion = 2 << 20
	// maxTextReferences limits the uses of the env file's own variables in it, each of which can double a value.
	maxTextReferences = 12
	maxTextPorts      = 200
)

// LoadText translates a project that consists of one Compose file and the text of a .env file. It reads neither the
// disk nor the environment and bounds its memory, so a server can call it with the input of a user. name may be "" if the
// file has one.
func LoadText(ctx context.Context, name string, content, dotenv []byte) (*Result, error) {
	if len(content) > maxTextBytes || len(dotenv) > maxTextEnvBytes {
		return nil, errTooComplex("the limit is %d KiB for the file, and %d KiB for its variables", maxTextBytes>>10, maxTextEnvBytes>>10)
	}
	return Load(ctx, Options{Dir: string(filepath.Separator) + "project", Content: append([]byte{}, content...), Name: name,
		DefaultName: "compose", Lookup: func(string) (string, bool) { return "", false }, isolated: true, dotenv: dotenv})
}

func errTooComplex(format string, args ...any) error {
	return invalid("the project is too large to paste").Because(format, args...).WithHint("run paas apply in its directory")
}

// expand counts text against the limit of an isolated project. It returns "" beyond it, and Load then fails.
func (l *loader) expand(text string) string {
	if l.expanded += len(text); l.isolated && l.expanded > maxTextExpansion {
		return ""
	}
	return text
}

var referenceRE = cluster.Pattern(`\$\{?([A-Za-z_]\w*)`)

// checkReferences refuses the env file of an isolated project if its values could grow without bound.
func (l *loader) checkReferences(text string) error {
	if !l.isolated {
		return nil
	}
	uses, own := map[string]int{}, 0
	for _, m := range referenceRE().FindAllStringSubmatch(text, -1) {
		uses[m[1]]++
	}
	for name, n := range uses {
		if strings.Count(text, name) > n { // the file may define it
			own += n
		}
	}
	if own > maxTextReferences {
		return errTooComplex("its variables refer to each other more than %d times", maxTextReferences)
	}
	return nil
}

var rangeRE = cluster.Pattern(`(\d+)-(\d+)`)

// checkSize refuses an isolated project for which compose-go would need much memory.
func (l *loader) checkSize(d *document) error {
	var total size
	for _, root := range d.roots {
		total = total.add(expandedSize(root, map[*yaml.Node]size{}))
	}
	if total.nodes > maxTextNodes || total.bytes > maxTextExpansion || len(d.services()) > maxTextServices || len(d.roots) > maxTextServices {
		return errTooComplex("the limit is %d services and %d values", maxTextServices, maxTextNodes)
	}
	ports := 0.0
	for _, s := range d.services() {
		for _, item := range slices.Concat(items(child(s.value, "ports")), items(child(s.value, "expose"))) {
			text, _ := l.substitute(target(item).Value, func(string) (string, bool) { return "", false }) // compose-go reports the error
			for _, m := range rangeRE().FindAllStringSubmatch(text, -1) {
				from, _ := strconv.ParseFloat(m[1], 64) // both are digits
				to, _ := strconv.ParseFloat(m[2], 64)
				ports += max(0, min(to, 1e6)-min(from, 1e6))
			}
		}
	}
	if ports > maxTextPorts {
		return errTooComplex("its port ranges have more than %d ports", maxTextPorts)
	}
	return nil
}

// noFiles keeps compose-go from reading the files that a project extends.
type noFiles struct{}

func (noFiles) Accept(string) bool                           { return true }
func (noFiles) Dir(string) string                            { return "" }
func (noFiles) Load(context.Context, string) (string, error) { return "", errOtherFiles() }

func errOtherFiles() error {
	return invalid("the Compose file includes or extends other files").
		WithHint("merge them into one file, or run paas apply in the project's directory")
}
