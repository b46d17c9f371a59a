package architecture

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// unguarded lists the files of the control plane that connect without a dialer or transport of server/control/outgoing, and why
// users cannot choose the destination freely. Agents and routers connect only to nodes, replicas, resolvers and the CA.
var unguarded = map[string]string{
	"builder/login.go":                      "through Docker, after server/deploy/registries has checked the host",
	"builder/pull.go":                       "through Docker, after Request.CheckRegistry",
	"builder/registry/registrytest/push.go": "to the registries of tests",
	"internal/issuance/lookup.go":           "DNS queries to the name servers of a domain",
	"internal/issuance/probe.go":            "to ports 80 and 443 of a domain, except in container networks and at reserved addresses",
	"server/data/recovery/restored.go":      "to the nodes of a backup",
	"server/deploy/visit/visit.go":          "to one replica through its agent, whatever the URL is",
	"server/network/certs/dns01.go":         "to the CA of the cluster's settings",
	"server/network/certs/served.go":        "to the routers",
	"server/git/githost/hook.go":            "to the server's own Unix socket",
	"server/recover.go":                     "to the other servers",
	"telemetry/process.go":                  "to the Unix sockets of the stores",
}

var connectsRE = regexp.MustCompile(`^((net|tls|ssh|smtp|dns|grpc|websocket)\.Dial.*|dns\.Exchange.*|` +
	`http\.(Get|Head|Post|PostForm|DefaultClient|DefaultTransport|Transport)|.*\.(ImagePull|DistributionInspect)|.*client\(\)\.RegistryLogin)$`)

// dialFields names the field without which a client uses its default dialer.
var dialFields = map[string]string{"http.Client": "Transport", "dns.Client": "Dialer", "tls.Dialer": "NetDialer"}

// connections returns the places at which s connects without the guard.
func (s *source) connections() (all []ast.Node) {
	ast.Inspect(s.file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.StarExpr: // a type
			return false
		case *ast.CallExpr:
			name := types.ExprString(n.Fun)
			return name != "g.Transport" && !strings.HasSuffix(name, "guard.Transport")
		case *ast.CompositeLit:
			field, client := dialFields[types.ExprString(n.Type)]
			if client && !slices.ContainsFunc(n.Elts, func(e ast.Expr) bool {
				pair, ok := e.(*ast.KeyValueExpr)
				return ok && types.ExprString(pair.Key) == field
			}) {
				all = append(all, n)
			}
		case *ast.SelectorExpr:
			if name := types.ExprString(n); connectsRE.MatchString(name) && dialFields[name] == "" {
				all = append(all, n)
			}
		}
		return true
	})
	return all
}

func TestOutgoingConnectionsPassTheGuard(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range code(t) {
		if slices.Contains([]string{"agent", "api", "cli", "router", "terraform"}, s.top) || s.tool() || s.dir == "server/control/outgoing" {
			continue
		}
		for _, n := range s.connections() {
			seen[s.path] = true
			if unguarded[s.path] == "" {
				t.Errorf("%s: connects without the guard: use Plane.Guard, or give the reason in unguarded", s.at(n))
			}
		}
	}
	for name := range unguarded {
		if !seen[name] {
			t.Errorf("unguarded: %s does not connect any more: remove its row", name)
		}
	}
}
