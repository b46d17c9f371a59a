package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/identity/release"
)

// PlanClusterUpgrade plans to upgrade the first node. Its only archive has the checksum that the release's sums consist of.
func (m *fakeCluster) PlanClusterUpgrade(_ context.Context, in api.SignedRelease) (*api.UpgradePlan, error) {
	n := m.Snapshot().Nodes[0]
	return &api.UpgradePlan{Version: "1.1.0", Nodes: []api.NodeUpgrade{{ID: n.ID, Name: n.Name, Zone: n.Zone, Version: n.Version, State: api.NodeUpgradePending}},
		Archives: []release.Archive{{Name: "paas_1.1.0_linux_amd64.tar.gz", SHA256: strings.TrimSpace(in.Sums)}}}, nil
}

// UploadArchive verifies the checksum, as a server does.
func (m *fakeCluster) UploadArchive(_ context.Context, sum string, r io.Reader) error {
	h := sha256.New()
	if _, err := io.Copy(h, r); err != nil || hex.EncodeToString(h.Sum(nil)) != sum {
		return cluster.Invalid("upgrade", "the archive has another checksum")
	}
	return nil
}

// StartClusterUpgrade refuses a release whose signature is not its sums, byte for byte and with Unix line endings.
func (m *fakeCluster) StartClusterUpgrade(_ context.Context, in api.SignedRelease) (*api.UpgradeStatus, error) {
	if in.Signature != in.Sums || strings.Contains(in.Sums, "\r") {
		return nil, cluster.Invalid("upgrade", "the signature is not valid")
	}
	return &api.UpgradeStatus{RollingUpgrade: cluster.RollingUpgrade{Version: "1.1.0", Phase: cluster.RollingPreparing}}, nil
}
