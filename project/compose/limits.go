package compose

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"paas/api"
	"paas/builder/yamlfile"
	"paas/cluster"
)

// compose-go cannot be interrupted, and needs quadratic or exponential time for some input. So all that multiplies is
// measured before it gets there.
const (
	// maxVariableDepth limits ${A:-${B:-…}}, and maxExtends a chain of services that extend each other.
	maxVariableDepth, maxExtends = 16, 16
	// maxScanBytes limits the text that is scanned for defaults: each one costs the rest of its line.
	maxScanBytes = 1 << 20
)

// budget has the limits that differ between files and pasted text, and counts their use.
type budget struct {
	maxValues, maxServices, maxPorts, maxVariables int
	// maxBytes limits what aliases and extends produce, and separately what variables and files produce.
	maxBytes int
	message  string
	fix      cluster.Fix

	bytes, scanned, variables int
	parsed                    yamlfile.Size // of all files
	// err reports the first limit that was exceeded. Load returns it, whatever has failed as a consequence.
	err error
}

func fileBudget() *budget {
	return &budget{maxValues: yamlfile.MaxValues, maxServices: 2 * cluster.MaxServices, maxPorts: 2000, maxVariables: 20_000,
		maxBytes: yamlfile.MaxExpandedBytes, message: "the project is too complex", fix: cluster.Details("simplify it, or split it", "paas help compose")}
}

func textBudget() *budget {
	return &budget{maxValues: 5000, maxServices: 50, maxPorts: 200, maxVariables: 5000, maxBytes: 2 << 20,
		message: "the project is too large to paste", fix: cluster.Fix{Text: "simplify it, or run paas apply in its directory"}}
}

func (b *budget) refusal(format string, args ...any) error {
	return invalid("%s", b.message).Because(format, args...).WithFixes(b.fix)
}

// require records a refusal unless ok is set. It reports whether all limits have held so far.
func (b *budget) require(ok bool, format string, args ...any) bool {
	if !ok && b.err == nil {
		b.err = b.refusal(format, args...)
	}
	return b.err == nil
}

func (b *budget) expand(bytes int) bool {
	b.bytes += bytes
	return b.require(b.bytes <= b.maxBytes, "its variables and files expand to more than %d MiB", b.maxBytes>>20)
}

// keep counts the documents of a file.
func (b *budget) keep(roots []*yaml.Node) bool {
	sizes := yamlfile.Sizes{}
	for _, root := range roots {
		b.parsed = b.parsed.Add(sizes.Of(root))
	}
	return b.fits(b.parsed, 0)
}

func (b *budget) fits(total yamlfile.Size, services int) bool {
	return b.require(services <= b.maxServices, "the files define more than %d services, including inactive ones", b.maxServices) &&
		b.require(total.Values <= b.maxValues && total.Bytes <= b.maxBytes,
			"the limit is %d values and %d MiB, with aliases and extends expanded", b.maxValues, b.maxBytes>>20)
}

// interpolate counts the variables of a text, in linear time.
func (b *budget) interpolate(text string) bool {
	deepest := 0
	for line := range strings.Lines(text) {
		for i, depth := 0, 0; i < len(line); i++ {
			switch rest := line[i:]; {
			case strings.HasPrefix(rest, "$$"):
				b.variables++
				i++
			case strings.HasPrefix(rest, "${"):
				b.variables++
				depth++
				deepest = max(deepest, depth)
				if !strings.HasPrefix(strings.TrimLeftFunc(rest[2:], isNameRune), "}") {
					b.scanned += len(rest)
				}
			case rest[0] == '$':
				b.variables++
			case rest[0] == '}':
				depth = max(0, depth-1)
			}
		}
	}
	return b.require(deepest <= maxVariableDepth, "variables are nested more than %d levels deep", maxVariableDepth) &&
		b.require(b.variables <= b.maxVariables, "it uses variables more than %d times", b.maxVariables) &&
		b.require(b.scanned <= maxScanBytes, "it has too many variables with a default in long lines")
}

func isNameRune(r rune) bool {
	return r == '_' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
}

// expand counts text against the budget. It returns "" beyond it.
func (l *loader) expand(text string) string {
	if !l.budget.expand(len(text)) {
		return ""
	}
	return text
}

// interpolated returns the value of a scalar with its variables replaced, or "". n may be nil.
func (l *loader) interpolated(n *yaml.Node) string {
	if n = target(n); n == nil {
		return ""
	}
	// Only compose-go's own pass decides which variables are unset, and reports errors.
	defer func(known map[string]api.ServiceVariable) { l.variables = known }(l.variables)
	l.variables = map[string]api.ServiceVariable{}
	text, _ := l.substitute(n.Value, func(name string) (string, bool) { value, ok := l.includedEnv[name]; return value, ok })
	return text
}

// measureServices refuses a project that is too large once its services have inherited from each other.
func (l *loader) measureServices() error {
	b, sizes, byName, roots := l.budget, yamlfile.Sizes{}, map[string][]*yaml.Node{}, 0
	total := b.parsed
	for _, d := range l.documents {
		roots += len(d.roots)
		for _, s := range d.services() {
			byName[s.key.Value] = append(byName[s.key.Value], s.value)
		}
	}
	fits := func() bool { return b.fits(total, max(len(byName), roots)) }
	ports := 0
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		for chain, i := []string{name}, 0; i < len(chain) && fits(); i++ {
			for _, n := range byName[chain[i]] {
				ports += l.countRangePorts(n)
				if i > 0 {
					total = total.Add(sizes.Of(n))
				}
				base := l.interpolated(cmp.Or(child(n, "extends", "service"), child(n, "extends")))
				if base != "" && !slices.Contains(chain, base) {
					chain = append(chain, base)
				}
			}
			b.require(i <= maxExtends, "service %.60q extends more than %d others", name, maxExtends)
		}
	}
	if fits() {
		b.require(ports <= b.maxPorts, "its port ranges have more than %d ports", b.maxPorts)
	}
	return b.err
}

var rangeRE = cluster.Pattern(`(\d+)-(\d+)`)

func (l *loader) countRangePorts(service *yaml.Node) (ports int) {
	for _, item := range slices.Concat(items(child(service, "ports")), items(child(service, "expose"))) {
		for _, m := range rangeRE().FindAllStringSubmatch(l.interpolated(item), -1) {
			from, _ := strconv.ParseUint(m[1], 10, 16) // the highest port if it is out of range
			to, _ := strconv.ParseUint(m[2], 10, 16)
			ports += max(0, int(to)-int(from))
		}
	}
	return ports
}
