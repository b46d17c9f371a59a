package main

import (
	"cmp"
	"context"
	"os"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"paas/api"
	"paas/cluster"
	"paas/identity"
)

type paasProvider struct{}

type providerModel struct {
	Server types.String `tfsdk:"server"`
	Token  types.String `tfsdk:"token"`
	CA     types.String `tfsdk:"ca"`
}

func (paasProvider) Metadata(_ context.Context, _ provider.MetadataRequest, resp *provider.MetadataResponse) {
	resp.TypeName, resp.Version = "paas", version
}

func (paasProvider) Schema(_ context.Context, _ provider.SchemaRequest, resp *provider.SchemaResponse) {
	resp.Schema.Attributes = map[string]schema.Attribute{
		"server": schema.StringAttribute{Optional: true, Description: "The API's URL; by default PAAS_SERVER."},
		"token":  schema.StringAttribute{Optional: true, Sensitive: true, Description: "An API token; by default PAAS_TOKEN."},
		"ca":     schema.StringAttribute{Optional: true, Description: "The cluster's CA (PEM); by default the file PAAS_CA_FILE."},
	}
}

func (paasProvider) Configure(ctx context.Context, req provider.ConfigureRequest, resp *provider.ConfigureResponse) {
	if !req.Config.Raw.IsFullyKnown() { // the same run creates the cluster; planning new resources needs no client
		return
	}
	var m providerModel
	resp.Diagnostics.Append(req.Config.Get(ctx, &m)...)
	if resp.Diagnostics.HasError() {
		return
	}
	client, err := m.connect()
	if !report(&resp.Diagnostics, err) {
		resp.ResourceData = client
	}
}

func (m providerModel) connect() (*api.Client, error) {
	cfg := api.ClientConfig{URL: cmp.Or(m.Server.ValueString(), os.Getenv("PAAS_SERVER")), Version: version,
		Token: cluster.Redacted(cmp.Or(m.Token.ValueString(), os.Getenv("PAAS_TOKEN")))}
	if cfg.URL == "" || cfg.Token == "" {
		return nil, invalid("the provider needs a server and a token").
			WithHint("set PAAS_SERVER, PAAS_TOKEN and PAAS_CA_FILE, or the provider's server, token and ca")
	}
	ca := m.CA.ValueString()
	if file := os.Getenv("PAAS_CA_FILE"); ca == "" && file != "" {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, invalid("cannot read PAAS_CA_FILE").Because("%v", err)
		}
		ca = cmp.Or(string(data), "empty")
	}
	if ca != "" {
		if _, err := identity.Fingerprint(ca); err != nil {
			return nil, invalid("the CA is not a PEM certificate").WithHint("use the content of ~/.config/paas/ca/CONTEXT.pem")
		}
		cfg.TLS = identity.PinnedConfig(ca)
	}
	return api.NewClient(cfg)
}

func (paasProvider) DataSources(context.Context) []func() datasource.DataSource { return nil }

func (paasProvider) Resources(context.Context) []func() resource.Resource {
	return []func() resource.Resource{newApp, newService, newLink, newDomain, newTraffic, newPort, newUser, newToken, newJoin,
		newProject, newProjectVariables}
}
