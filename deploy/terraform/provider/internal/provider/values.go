package provider

import (
	"context"
	"fmt"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-framework/types/basetypes"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// values are the attributes of a resource by name. Unlike a model, they can be unknown.
type values map[string]attr.Value

// source is a configuration, a plan or a state.
type source interface {
	Get(ctx context.Context, target any) diag.Diagnostics
}

func valuesOf(ctx context.Context, from source) values {
	var object types.Object
	mustConvert(from.Get(ctx, &object))
	return object.Attributes()
}

// textOf is empty for a null or an unknown string.
func textOf(value attr.Value) string {
	return value.(types.String).ValueString()
}

// isFullyKnown also looks at the elements of a set or a map.
func isFullyKnown(ctx context.Context, value attr.Value) bool {
	converted, err := value.ToTerraformValue(ctx)
	return err == nil && converted.IsFullyKnown()
}

func unknownLike(ctx context.Context, value attr.Value) attr.Value {
	valueType := value.Type(ctx)
	unknown, err := valueType.ValueFromTerraform(ctx, tftypes.NewValue(valueType.TerraformType(ctx), tftypes.UnknownValue))
	if err != nil {
		panic(err)
	}
	return unknown
}

func (k kind[M]) attributeTypes() map[string]attr.Type {
	all := map[string]attr.Type{}
	for name, attribute := range k.attributes {
		all[name] = attribute.GetType()
	}
	return all
}

func (k kind[M]) object(from values) types.Object {
	return types.ObjectValueMust(k.attributeTypes(), from)
}

// model has zero values in place of null and unknown ones.
func (k kind[M]) model(ctx context.Context, from values) M {
	var model M
	options := basetypes.ObjectAsOptions{UnhandledNullAsEmpty: true, UnhandledUnknownAsEmpty: true}
	mustConvert(k.object(from).As(ctx, &model, options))
	return model
}

// wanted is the model of a plan, with the write-only attributes, which only the configuration has.
func (k kind[M]) wanted(ctx context.Context, plan, config values) M {
	all := maps.Clone(plan)
	for name, attribute := range k.attributes {
		if attribute.IsWriteOnly() {
			all[name] = config[name]
		}
	}
	return k.model(ctx, all)
}

func (k kind[M]) values(ctx context.Context, model M) values {
	object, diagnostics := types.ObjectValueFrom(ctx, k.attributeTypes(), model)
	mustConvert(diagnostics)
	return object.Attributes()
}

// completed is the plan, with its unknown values taken from the model.
func (k kind[M]) completed(ctx context.Context, plan values, model M) types.Object {
	state := k.values(ctx, model)
	for name, value := range plan {
		if !value.IsUnknown() {
			state[name] = value
		}
	}
	return k.object(state)
}

// mustConvert panics if a model does not fit its attributes, which no input can cause.
func mustConvert(diagnostics diag.Diagnostics) {
	if diagnostics.HasError() {
		panic(fmt.Sprint(diagnostics))
	}
}

// isSame compares two optional values.
func isSame[T comparable](one, other *T) bool {
	return one == other || one != nil && other != nil && *one == *other
}
