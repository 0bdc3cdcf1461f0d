package provider

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
)

// lifecycle makes a resource of a kind. This file declares, imports and refreshes it; plan.go and apply.go do the rest.
type lifecycle[M any] struct {
	kind[M]
	cluster *cluster
}

var (
	_ resource.ResourceWithConfigure      = (*lifecycle[role])(nil)
	_ resource.ResourceWithImportState    = (*lifecycle[role])(nil)
	_ resource.ResourceWithModifyPlan     = (*lifecycle[role])(nil)
	_ resource.ResourceWithValidateConfig = (*lifecycle[role])(nil)
)

func (l *lifecycle[M]) Metadata(_ context.Context, _ resource.MetadataRequest, response *resource.MetadataResponse) {
	response.TypeName = l.name
}

func (l *lifecycle[M]) Schema(_ context.Context, _ resource.SchemaRequest, response *resource.SchemaResponse) {
	response.Schema = schema.Schema{Description: l.description, Attributes: map[string]schema.Attribute{}}
	for name, attribute := range l.attributes {
		response.Schema.Attributes[name] = attribute.Attribute
	}
}

func (l *lifecycle[M]) Configure(_ context.Context, request resource.ConfigureRequest, _ *resource.ConfigureResponse) {
	l.cluster, _ = request.ProviderData.(*cluster)
}

func (l *lifecycle[M]) ImportState(ctx context.Context, request resource.ImportStateRequest, response *resource.ImportStateResponse) {
	// The key of a config comes last, and may have slashes.
	parts := strings.SplitN(request.ID, "/", len(l.identity))
	if len(parts) != len(l.identity) || slices.Contains(parts, "") {
		response.Diagnostics.AddError("Invalid import id", fmt.Sprintf("The id of a %s is %s.", l.name, l.importPattern()))
		return
	}

	for i, name := range l.identity {
		response.Diagnostics.Append(response.State.SetAttribute(ctx, path.Root(name), parts[i])...)
	}
}

func (l *lifecycle[M]) Read(ctx context.Context, request resource.ReadRequest, response *resource.ReadResponse) {
	state := valuesOf(ctx, request.State)
	o := l.begin(ctx, state, &response.Diagnostics)
	read := l.read
	if l.refresh != nil {
		read = l.refresh
	}

	current, err := read(o, l.model(ctx, state))
	if l.isGone(err) {
		response.State.RemoveResource(ctx)
		return
	}
	if err != nil {
		o.report("read", err)
		return
	}
	if l.revision != nil {
		o.remindOfOpenRequests()
	}

	refreshed := l.values(ctx, current)
	l.keepSpelling(refreshed, state)
	for name, attribute := range l.attributes {
		if attribute.isLocal {
			refreshed[name] = state[name]
		}
	}
	response.Diagnostics.Append(response.State.Set(ctx, l.object(refreshed))...)
}

func (l *lifecycle[M]) begin(ctx context.Context, object values, diagnostics *diag.Diagnostics) *operation {
	return &operation{
		cluster:     l.cluster,
		ctx:         ctx,
		diagnostics: diagnostics,
		project:     textOf(object[l.identity[0]]),
		subject:     l.name + " " + l.importID(object),
		allowed:     allowedHazards(object),
	}
}
