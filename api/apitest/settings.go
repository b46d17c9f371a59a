package apitest

import (
	"context"

	"paas/api"
	"paas/cluster/setting"
)

func (f *Fake) Settings(ctx context.Context) ([]api.Setting, error) {
	d, err := f.read(ctx, "Settings")
	return api.DescribeSettings(setting.Values{setting.Domain: string(d.Status.Domain)}), err
}

func (f *Fake) ChangeSettings(ctx context.Context, in api.ChangeSettings) ([]api.Setting, error) {
	return api.DescribeSettings(reveal(in.Set)), f.record(ctx, "ChangeSettings", reveal(in.Set))
}
