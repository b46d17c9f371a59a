package api

import (
	"context"
	"io"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// ClusterService shows and saves the whole.
type ClusterService interface {
	Status(ctx context.Context) (*ClusterStatus, error)
	// Export writes the canonical JSON of the whole state: the same bytes on every
	// server at the same index.
	Export(ctx context.Context, w io.Writer) error
	// Backup writes a verifiable copy of the state, encrypted.
	Backup(ctx context.Context, in MakeBackup, w io.Writer) error
}

// ClusterStatus is what `paas status` shows of the whole.
type ClusterStatus struct {
	ID      cluster.ClusterID `json:"id"`
	Domain  cluster.Hostname  `json:"domain"`
	Version string            `json:"version"`
	Leader  string            `json:"leader"` // node name
	Index   uint64            `json:"index"`
	Servers int               `json:"servers"`
	// GoVersion is the version of Go that built the responding server.
	GoVersion string `json:"go_version,omitempty"`
	// Members are the servers one by one, by name.
	Members   []ServerStatus `json:"members"`
	Nodes     int            `json:"nodes"`
	NodesUp   int            `json:"nodes_up"`
	Apps      int            `json:"apps"`
	HTTPPort  int            `json:"http_port"` // of the router, for URLs
	HTTPSPort int            `json:"https_port"`
	// PlainLoopback says that private host names answer at HTTPPort without TLS, on the router's
	// own host.
	PlainLoopback bool   `json:"plain_loopback,omitempty"`
	EdgeCA        string `json:"edge_ca"` // PEM: to trust private host names
	// DifferingFlags names the flags that should be the same on all servers, but are not.
	DifferingFlags []string `json:"differing_flags,omitempty"`
	// LowSpace lists the file systems that are tight or full.
	LowSpace []NodeSpace `json:"low_space,omitempty"`
	// Alerts are those that fire, the worst first. Without a cluster-wide role, a developer gets those of their apps.
	Alerts []cluster.Alert `json:"alerts,omitempty"`
	// FeatureLevel is the cluster's. It is 0 in older versions.
	FeatureLevel int `json:"feature_level,omitempty"`
	// Entry is nil without a leader or a cluster-wide role, and in older versions.
	Entry *Entry `json:"entry,omitempty"`
}

// GitSilence is the value of git's http.lowSpeedTime in the repositories that the CLI configures. Git averages the speed
// over 5 seconds, so it notices a silent server within 15. Servers before cluster.LevelGitKeepAlive are too quiet for it.
const GitSilence = 9 * time.Second

// Ports name the addresses at which the cluster answers browsers.
func (s *ClusterStatus) Ports() cluster.WebPorts {
	return cluster.WebPorts{HTTP: s.HTTPPort, HTTPS: s.HTTPSPort, PlainLoopback: s.PlainLoopback}
}

// ServerStatus is one server as the leader sees it.
type ServerStatus struct {
	ID      cluster.NodeID `json:"id"`
	Name    string         `json:"name"`
	Zone    string         `json:"zone"`
	Address string         `json:"address"` // host:port
	Leader  bool           `json:"leader"`
	// Voter says that it counts for majorities; a server that has just joined does not.
	Voter bool              `json:"voter"`
	State cluster.NodeState `json:"state"`
}

// NodeSpace is a file system of a node.
type NodeSpace struct {
	Node string `json:"node"` // its name
	cluster.Space
}

// MakeBackup says what goes into a backup.
type MakeBackup struct {
	Passphrase cluster.Redacted `json:"passphrase" minLength:"1" doc:"Required to restore the backup"`
	// Images adds git repositories and the images of current releases.
	Images bool `json:"images,omitempty" required:"false" doc:"Include Git repositories and the images of current releases"`
}

var (
	statusRoute = rest.Declare[noInput, *ClusterStatus]("GET "+rest.StatusPath, "status",
		"Show the cluster status", rest.AgentsRead(rest.Filtered(cluster.RoleViewer)))
	exportRoute = rest.Declare[noInput, rest.Streamed]("GET /v1/export", "export",
		"Export the cluster state in canonical form", rest.OnCluster(cluster.RoleOwner))
	backupRoute = rest.Declare[withBody[MakeBackup], rest.Streamed]("POST /v1/backup", "backup",
		"Create an encrypted backup of the cluster state", rest.OnCluster(cluster.RoleOwner))
)

func addClusterRoutes(t *rest.Table, s ClusterService) {
	rest.Handle(t, statusRoute, s.Status)
	rest.Stream(t, exportRoute, rest.JSON, s.Export)
	rest.Stream(t, backupRoute, rest.Binary, s.Backup)
}

func (c *Client) Status(ctx context.Context) (*ClusterStatus, error) {
	return statusRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) Export(ctx context.Context, w io.Writer) error {
	return c.rest.CopyTo(ctx, exportRoute.Request(noInput{}), w)
}

// Backup implements ClusterService. When it fails, what w got is not a backup.
func (c *Client) Backup(ctx context.Context, in MakeBackup, w io.Writer) error {
	return c.rest.CopyTo(ctx, backupRoute.Request(withBody[MakeBackup]{in}), w)
}

// StatusOf returns the local status of the server at address (host:port), without forwarding to the leader.
func (c *Client) StatusOf(ctx context.Context, address string) (*ClusterStatus, error) {
	return rest.LocalStatus[*ClusterStatus](ctx, c.rest, address)
}
