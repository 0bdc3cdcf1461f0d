package provider

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

func (l *lifecycle[M]) ValidateConfig(ctx context.Context, request resource.ValidateConfigRequest, response *resource.ValidateConfigResponse) {
	for name, value := range valuesOf(ctx, request.Config) {
		err := l.attributes[name].validate(value)
		if slices.Contains(l.identity, name) && value.Equal(types.StringValue("")) {
			err = errors.New("it must not be empty")
		}
		if err != nil {
			response.Diagnostics.AddAttributeError(path.Root(name), "Invalid "+name, err.Error())
		}
	}
}

// ModifyPlan drops differences of spelling, decides between an update and a replacement, and checks the change.
func (l *lifecycle[M]) ModifyPlan(ctx context.Context, request resource.ModifyPlanRequest, response *resource.ModifyPlanResponse) {
	state := valuesOf(ctx, request.State)
	if request.Plan.Raw.IsNull() {
		o := l.begin(ctx, state, &response.Diagnostics)
		o.report("delete", l.planRemoval(o, state))
		return
	}
	config := valuesOf(ctx, request.Config)
	plan := valuesOf(ctx, request.Plan)
	change := plannedChange[M]{isNew: request.State.Raw.IsNull(), isKnown: request.Config.Raw.IsFullyKnown()}

	for name, value := range state {
		if l.attributes[name].isReadOnly() {
			plan[name] = value
		}
	}
	o := l.begin(ctx, plan, &response.Diagnostics)
	if l.derive != nil {
		l.derive(o, config, plan, state)
	}
	if !change.isNew {
		l.keepSpelling(plan, state)
		change.prior = l.model(ctx, state)
		response.RequiresReplace = l.replacingDifferences(plan, state)
	}

	if err := l.claimOnce(o, plan, request, response); err != nil {
		o.report("plan", err)
		return
	}
	if !change.isNew && maps.EqualFunc(plan, state, attr.Value.Equal) {
		response.Plan.Raw = request.State.Raw
		return
	}

	for name, attribute := range l.attributes {
		if attribute.isVolatile {
			plan[name] = unknownLike(ctx, plan[name])
		}
	}
	response.Diagnostics.Append(response.Plan.Set(ctx, l.object(plan))...)

	if len(response.RequiresReplace) > 0 {
		old := l.begin(ctx, state, &response.Diagnostics)
		old.report("replace", l.planReplacement(old, config, plan, state))
	} else if l.check != nil {
		change.wanted = l.wanted(ctx, plan, config)
		o.report("plan", l.check(o, change))
	}
}

func (l *lifecycle[M]) planRemoval(o *operation, state values) error {
	if l.checkRemoval != nil {
		l.checkRemoval(o, l.model(o.ctx, state))
	}
	return o.claims.addRemoval(o.subject)
}

func (l *lifecycle[M]) replacingDifferences(plan, state values) path.Paths {
	var paths path.Paths
	for _, name := range l.differences(plan, state) {
		isImported := l.attributes[name].isUnreadable && state[name].IsNull()
		if l.isReplacing(name) && !isImported && !l.attributes[name].growsInPlace(state[name], plan[name]) {
			paths = append(paths, path.Root(name))
		}
	}
	return paths
}

func (k kind[M]) isReplacing(name string) bool {
	return k.attributes[name].replaces || slices.Contains(k.identity, name)
}
