package api

import (
	"context"
	"io"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/labstack/echo/v4"

	"paas/cluster"
	"paas/identity/release"
)

// ClusterUpgradeService upgrades paas on all nodes.
type ClusterUpgradeService interface {
	// PlanClusterUpgrade verifies a release and returns what an upgrade would do. It changes nothing. A bad signature is
	// KindInvalid; an active upgrade or a server that is down is KindConflict.
	PlanClusterUpgrade(ctx context.Context, in SignedRelease) (*UpgradePlan, error)
	// UploadArchive stores an archive of the plan on all servers. Content with another checksum is KindInvalid.
	UploadArchive(ctx context.Context, sha256 string, r io.Reader) error
	// StartClusterUpgrade checks the plan again and starts the upgrade, which continues without the caller.
	StartClusterUpgrade(ctx context.Context, in SignedRelease) (*UpgradeStatus, error)
	// ClusterUpgrade returns the latest upgrade, or KindNotFound.
	ClusterUpgrade(ctx context.Context) (*UpgradeStatus, error)
	// CancelClusterUpgrade stops the upgrade after the nodes that are restarting.
	CancelClusterUpgrade(ctx context.Context) error
}

// SignedRelease identifies a release of paas.
type SignedRelease struct {
	Sums      string `json:"sums" minLength:"1" maxLength:"32768" doc:"Content of the release's SHA256SUMS"`
	Signature string `json:"signature" minLength:"1" maxLength:"4096" doc:"Content of SHA256SUMS.sig"`
}

// UpgradePlan is the effect of an upgrade.
type UpgradePlan struct {
	Version  string            `json:"version"`
	Nodes    []NodeUpgrade     `json:"nodes"`    // those to upgrade, in order
	Archives []release.Archive `json:"archives"` // that they need
}

// The states of a NodeUpgrade.
const (
	NodeUpgradePending    = "pending"
	NodeUpgradeRestarting = "restarting"
	NodeUpgradeDone       = "upgraded"
	NodeUpgradeDown       = "down"
)

// NodeUpgrade is the progress of one node.
type NodeUpgrade struct {
	ID      cluster.NodeID `json:"id"`
	Name    string         `json:"name"`
	Zone    string         `json:"zone"`
	Server  bool           `json:"server"`
	Version string         `json:"version"`
	State   string         `json:"state" enum:"pending,restarting,upgraded,down"`
}

// UpgradeStatus is an upgrade with the progress of all nodes.
type UpgradeStatus struct {
	cluster.RollingUpgrade
	Nodes []NodeUpgrade `json:"nodes"`
	// Waiting is the reason that the next node cannot restart yet.
	Waiting string `json:"waiting,omitempty"`
}

type signedReleaseInput struct{ Body SignedRelease }

func addUpgradeRoutes(t *table, s ClusterUpgradeService) {
	owner := onCluster(cluster.RoleOwner)
	handle(t, spec{method: http.MethodPost, path: "/v1/upgrade/plan", name: "plan-cluster-upgrade", rule: owner,
		summary: "Verify a release of paas and list the nodes that it would upgrade"},
		func(ctx context.Context, in *signedReleaseInput) (*UpgradePlan, error) {
			return s.PlanClusterUpgrade(ctx, in.Body)
		})
	raw(t, spec{method: http.MethodPut, path: "/v1/upgrade/archives/{sha256}", name: "upload-archive", rule: owner,
		summary: "Upload an archive of a release of paas", accepts: []string{gzipType}, unlimited: true,
		describe: func(op *huma.Operation, _ huma.Registry) {
			op.Parameters = []*huma.Param{{Name: "sha256", In: "path", Required: true, Schema: &huma.Schema{Type: huma.TypeString}}}
		}},
		map[string]*huma.Response{"204": {Description: "No Content"}},
		func(c echo.Context) error {
			if err := s.UploadArchive(c.Request().Context(), c.Param("sha256"), c.Request().Body); err != nil {
				return err
			}
			return c.NoContent(http.StatusNoContent)
		})
	handle(t, spec{method: http.MethodPost, path: "/v1/upgrade", name: "start-cluster-upgrade", rule: owner,
		summary: "Start a rolling upgrade of paas on all nodes"},
		func(ctx context.Context, in *signedReleaseInput) (*UpgradeStatus, error) {
			return s.StartClusterUpgrade(ctx, in.Body)
		})
	handle(t, spec{method: http.MethodGet, path: "/v1/upgrade", name: "cluster-upgrade", rule: onCluster(cluster.RoleOperator),
		summary: "Show the progress of the latest rolling upgrade"},
		func(ctx context.Context, _ *noInput) (*UpgradeStatus, error) { return s.ClusterUpgrade(ctx) })
	perform(t, spec{method: http.MethodDelete, path: "/v1/upgrade", name: "cancel-cluster-upgrade", rule: owner,
		summary: "Stop the rolling upgrade after the nodes that are restarting"},
		func(ctx context.Context, _ *noInput) error { return s.CancelClusterUpgrade(ctx) })
}

func (c *Client) PlanClusterUpgrade(ctx context.Context, in SignedRelease) (*UpgradePlan, error) {
	return call[*UpgradePlan](ctx, c, request{method: http.MethodPost, path: "/v1/upgrade/plan", in: in})
}

// archiveCopyTime is how long the leader may take to copy an uploaded archive to the other servers.
const archiveCopyTime = 5 * time.Minute

func (c *Client) UploadArchive(ctx context.Context, sha256 string, r io.Reader) error {
	return c.send(ctx, request{method: http.MethodPut, path: escapedPath("/v1/upgrade/archives", sha256), upload: r,
		media: gzipType, wait: archiveCopyTime})
}

func (c *Client) StartClusterUpgrade(ctx context.Context, in SignedRelease) (*UpgradeStatus, error) {
	return call[*UpgradeStatus](ctx, c, request{method: http.MethodPost, path: "/v1/upgrade", in: in})
}

func (c *Client) ClusterUpgrade(ctx context.Context) (*UpgradeStatus, error) {
	return call[*UpgradeStatus](ctx, c, request{path: "/v1/upgrade"})
}

func (c *Client) CancelClusterUpgrade(ctx context.Context) error {
	return c.send(ctx, request{method: http.MethodDelete, path: "/v1/upgrade"})
}
