package nodes

import (
	"cmp"
	"context"
	"encoding/base64"
	"io"
	"mime/multipart"

	"paas/api"
	"paas/cluster"
	"paas/identity/release"
	"paas/identity/release/version"
	"paas/ui/health"
	"paas/ui/web"
)

type upgradePage struct {
	Version string
	// Status is nil if the cluster was never upgraded.
	Status *api.UpgradeStatus
	// Plan is set on the second step, with the Release that it is for, in base64: browsers would change its line breaks.
	Plan    *api.UpgradePlan
	Release struct{ Sums, Signature string }
}

// Condition returns the condition of a node during an upgrade.
func (*upgradePage) Condition(state string) health.Condition {
	return cmp.Or(map[string]health.Condition{api.NodeUpgradeDone: health.Healthy, api.NodeUpgradeRestarting: health.Changing,
		api.NodeUpgradeDown: health.Broken}[state], health.Off)
}

// NewerNode returns a node for which the plan is a downgrade, or nil.
func (p *upgradePage) NewerNode() *api.NodeUpgrade {
	for _, n := range p.Plan.Nodes {
		if version.Older(p.Plan.Version, n.Version) {
			return &n
		}
	}
	return nil
}

// confirmDowngrade requires the ticked checkbox as the next part of the form, if the release is older than a node's.
func confirmDowngrade(ctx context.Context, v *web.Visit, signed api.SignedRelease, parts *multipart.Reader) error {
	plan, err := v.API.PlanClusterUpgrade(ctx, signed)
	if err != nil {
		return err
	}
	n := (&upgradePage{Plan: plan}).NewerNode()
	if n == nil {
		return nil
	}
	if part, err := parts.NextPart(); err == nil && part.FormName() == "downgrade" {
		return nil
	}
	return cluster.Invalid("confirm", "the downgrade was not confirmed").
		Because("%s is older than %s, which node %s runs", plan.Version, n.Version, n.Name).WithHint("review the plan again")
}

func upgradeView(v *web.Visit, p *upgradePage) *web.View {
	p.Version = v.Status.Version
	return v.ClusterView("upgrade", "Upgrade", "/cluster").With("paas cluster upgrade", p)
}

func showUpgrade(ctx context.Context, v *web.Visit) (*web.View, error) {
	status, err := v.API.ClusterUpgrade(ctx)
	if err != nil {
		status = nil
	}
	return upgradeView(v, &upgradePage{Status: status}), web.IgnoreNotFound(err)
}

// readRelease reads the next two parts of a form: the checksums and their signature, as files or in base64.
func readRelease(parts *multipart.Reader) (api.SignedRelease, error) {
	var texts [2]string
	for i := range texts {
		part, err := parts.NextPart()
		if err != nil {
			return api.SignedRelease{}, web.InvalidForm(err)
		}
		var r io.Reader = part
		if part.FileName() == "" {
			r = base64.NewDecoder(base64.StdEncoding, part)
		}
		text, err := io.ReadAll(io.LimitReader(r, release.MaxSumsBytes))
		if err != nil {
			return api.SignedRelease{}, web.InvalidForm(err)
		}
		texts[i] = string(text)
	}
	return api.SignedRelease{Sums: texts[0], Signature: texts[1]}, nil
}

func planUpgrade(ctx context.Context, v *web.Visit, parts *multipart.Reader) (*web.View, error) {
	signed, err := readRelease(parts)
	if err != nil {
		return nil, err
	}
	p := &upgradePage{}
	p.Release.Sums, p.Release.Signature = base64.StdEncoding.EncodeToString([]byte(signed.Sums)), base64.StdEncoding.EncodeToString([]byte(signed.Signature))
	p.Plan, err = v.API.PlanClusterUpgrade(ctx, signed)
	return upgradeView(v, p), err
}

// startUpgrade passes each archive on as it arrives. Its field is named by its checksum, which the server verifies.
func startUpgrade(ctx context.Context, v *web.Visit, parts *multipart.Reader) (*web.View, error) {
	signed, err := readRelease(parts)
	if err != nil {
		return nil, err
	}
	if err := confirmDowngrade(ctx, v, signed, parts); err != nil {
		return nil, err
	}
	for {
		part, err := parts.NextPart()
		if err == io.EOF {
			break
		} else if err != nil {
			return nil, web.InvalidForm(err)
		}
		if err := v.API.UploadArchive(ctx, part.FormName(), part); err != nil {
			return nil, err
		}
	}
	status, err := v.API.StartClusterUpgrade(ctx, signed)
	if err != nil {
		return nil, err
	}
	return web.OutcomeView(upgradeView(v, &upgradePage{}), &web.Outcome{Heading: "The upgrade to " + status.Version + " has started",
		Line: "It continues if you close this page.", Links: []web.Link{{Address: "/upgrade", Name: "Watch it"}}}, "paas cluster upgrade"), nil
}

func cancelUpgrade(ctx context.Context, v *web.Visit) (string, error) {
	return "/upgrade", v.API.CancelClusterUpgrade(ctx)
}
