package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"paas/api"
	"paas/cluster"
)

// operationTime limits the change of one resource, which may include a build or a canary.
const operationTime = time.Hour

// errGone is the result of a read whose object no longer exists.
var errGone = errors.New("the object does not exist")

// change is the input of a plan, a create or an update.
type change[M any] struct {
	old     *M // nil for a new resource
	config  M  // has the write-only attributes
	planned *M // becomes the new state
}

// paasResource adapts the operations on a model M to the plugin framework. In M, only computed attributes have the
// framework's types, because all others are known when an operation runs.
type paasResource[M any] struct {
	name   string
	schema schema.Schema
	// importID lists the attributes that make up an import ID, separated by "/"; nil if there is no import.
	importID []string
	// importRest is the attribute that gets the rest of a longer import ID, with its leading "/"; "" if there is none.
	importRest string

	// plan validates a change without the API, and may fill in computed attributes.
	plan func(change[M]) error
	// tracker is a computed map that changes when a write-only value is sent; "" if there is none.
	tracker string
	// apply creates or updates. If a create fails after session.created was set, the resource is tainted.
	apply  func(context.Context, *session, change[M]) error
	read   func(context.Context, *session, *M) error
	delete func(context.Context, *session, M) error

	client *api.Client
}

func (r *paasResource[M]) Metadata(_ context.Context, _ resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = r.name
}

func (r *paasResource[M]) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	resp.Schema = r.schema
}

func (r *paasResource[M]) Configure(_ context.Context, req resource.ConfigureRequest, _ *resource.ConfigureResponse) {
	r.client, _ = req.ProviderData.(*api.Client) // nil until the provider's configuration is known
}

// ModifyPlan cannot check a configuration with unknown values. Terraform plans again when they are known, before it applies.
func (r *paasResource[M]) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	if req.Plan.Raw.IsNull() {
		return
	}
	if !req.Config.Raw.IsFullyKnown() {
		if r.tracker != "" { // an unknown write-only value is no change by itself, so there would be no second plan
			resp.Diagnostics.Append(resp.Plan.SetAttribute(ctx, path.Root(r.tracker), types.MapUnknown(types.StringType))...)
		}
		return
	}
	c := change[M]{planned: new(M)}
	resp.Diagnostics.Append(req.State.Get(ctx, &c.old)...)
	resp.Diagnostics.Append(req.Config.Get(ctx, &c.config)...)
	resp.Diagnostics.Append(req.Plan.Get(ctx, c.planned)...)
	if !resp.Diagnostics.HasError() && !report(&resp.Diagnostics, r.plan(c)) {
		resp.Diagnostics.Append(resp.Plan.Set(ctx, c.planned)...)
	}
}

func (r *paasResource[M]) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	c := change[M]{planned: new(M)}
	resp.Diagnostics.Append(req.Config.Get(ctx, &c.config)...)
	resp.Diagnostics.Append(req.Plan.Get(ctx, c.planned)...)
	r.run(ctx, &resp.Diagnostics, resp.Private, func(ctx context.Context, s *session) error {
		err := r.apply(ctx, s, c)
		if err == nil || s.created {
			resp.Diagnostics.Append(resp.State.Set(ctx, c.planned)...)
		}
		return err
	})
}

// Update keeps the old state after a failure. The next refresh finds the parts that succeeded.
func (r *paasResource[M]) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	c := change[M]{planned: new(M)}
	resp.Diagnostics.Append(req.State.Get(ctx, &c.old)...)
	resp.Diagnostics.Append(req.Config.Get(ctx, &c.config)...)
	resp.Diagnostics.Append(req.Plan.Get(ctx, c.planned)...)
	r.run(ctx, &resp.Diagnostics, resp.Private, func(ctx context.Context, s *session) error {
		err := r.apply(ctx, s, c)
		if err == nil {
			resp.Diagnostics.Append(resp.State.Set(ctx, c.planned)...)
		}
		return err
	})
}

func (r *paasResource[M]) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	var m M
	resp.Diagnostics.Append(req.State.Get(ctx, &m)...)
	r.run(ctx, &resp.Diagnostics, resp.Private, func(ctx context.Context, s *session) error {
		err := r.read(ctx, s, &m)
		if errors.Is(err, errGone) {
			resp.State.RemoveResource(ctx)
			return nil
		} else if err == nil {
			resp.Diagnostics.Append(resp.State.Set(ctx, m)...)
		}
		return err
	})
}

func (r *paasResource[M]) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	var m M
	resp.Diagnostics.Append(req.State.Get(ctx, &m)...)
	r.run(ctx, &resp.Diagnostics, resp.Private, func(ctx context.Context, s *session) error {
		if err := r.delete(ctx, s, m); !errors.Is(err, errGone) && !errors.Is(err, errNameTaken) {
			return err
		}
		return nil
	})
}

func (r *paasResource[M]) ImportState(ctx context.Context, req resource.ImportStateRequest, resp *resource.ImportStateResponse) {
	parts := strings.Split(req.ID, "/")
	if n := len(r.importID); r.importRest != "" && len(parts) > n {
		resp.Diagnostics.Append(resp.State.SetAttribute(ctx, path.Root(r.importRest), "/"+strings.Join(parts[n:], "/"))...)
		parts = parts[:n]
	}
	switch {
	case r.importID == nil:
		report(&resp.Diagnostics, invalid("%s cannot be imported", r.name).Because("its secret is shown only once"))
	case len(parts) != len(r.importID):
		report(&resp.Diagnostics, invalid("invalid import ID %q", req.ID).
			Because("the format is %s", strings.ToUpper(strings.Join(r.importID, "/"))))
	default:
		for i, attribute := range r.importID {
			resp.Diagnostics.Append(resp.State.SetAttribute(ctx, path.Root(attribute), parts[i])...)
		}
	}
}

// run performs an operation, unless its input has errors.
func (r *paasResource[M]) run(ctx context.Context, diags *diag.Diagnostics, private privateState,
	operation func(context.Context, *session) error) {
	if diags.HasError() {
		return
	}
	if r.client == nil {
		report(diags, invalid("the provider's configuration is not known yet").
			WithHint("first apply the resources that it depends on, with -target"))
		return
	}
	ctx, cancel := context.WithTimeout(ctx, operationTime)
	defer cancel()
	s := &session{Client: r.client, diags: diags}
	if report(diags, s.loadIdentities(ctx, private)) {
		return
	}
	err := operation(ctx, s)
	report(diags, err, s.log...)
	s.saveIdentities(ctx, private)
}

// report adds err to diags, followed by details. It reports whether there was an error.
func report(diags *diag.Diagnostics, err error, details ...string) bool {
	if e, ok := errors.AsType[*cluster.Error](err); ok {
		diags.AddError(e.Message, strings.TrimSpace(strings.Join(append([]string{e.Reason, e.Hint}, details...), "\n")))
	} else if err != nil {
		diags.AddError(err.Error(), strings.Join(details, "\n"))
	}
	return err != nil
}

func invalid(format string, args ...any) *cluster.Error {
	return cluster.Invalid("arguments", format, args...)
}

func required(description string) schema.StringAttribute {
	return schema.StringAttribute{Required: true, Description: description}
}

func optional(description string) schema.StringAttribute {
	return schema.StringAttribute{Optional: true, Description: description}
}

// replacing makes a change of a replace the resource.
func replacing(a schema.StringAttribute) schema.StringAttribute {
	a.PlanModifiers = append(a.PlanModifiers, stringplanmodifier.RequiresReplace())
	return a
}

// sticky makes a an attribute that keeps its value from the cluster while the configuration has none.
func sticky(a schema.StringAttribute) schema.StringAttribute {
	a.Computed, a.PlanModifiers = true, []planmodifier.String{stringplanmodifier.UseStateForUnknown()}
	return a
}

// value returns the value of an optional attribute, or the zero value for null.
func value[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// refreshed returns the state of an optional attribute whose value in the cluster is live. Null and the zero value mean
// the same there, so it keeps the one that the state has.
func refreshed[T comparable](state *T, live T) *T {
	var zero T
	switch live {
	case value(state):
		return state
	case zero:
		return nil
	}
	return &live
}
