package provider

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/types"

	"guardian.example/terraform-provider-guardian/internal/api"
)

// allowAttribute is for a kind whose writes can have these hazards.
func allowAttribute(hazards ...string) attribute {
	names := "`" + strings.Join(hazards, "`, `") + "`"
	return optionalSet("The [hazards](protection.md#hazards) that must not refuse its changes: " + names + ".").
		limited(func(hazard string) error {
			if !slices.Contains(hazards, hazard) {
				return fmt.Errorf("%q is no hazard of this resource, which can allow %s", hazard, names)
			}
			return nil
		}).local()
}

// allowedHazards returns the known elements of allow, if the resource has that attribute.
func allowedHazards(object values) []string {
	set, _ := object["allow"].(types.Set)
	var hazards []string
	for _, element := range set.Elements() {
		if hazard := textOf(element); hazard != "" {
			hazards = append(hazards, hazard)
		}
	}
	return hazards
}

func allowing(write api.Request, hazards []string) api.Request {
	if len(hazards) == 0 {
		return write
	}
	return write.WithQuery("allow", strings.Join(slices.Compact(slices.Sorted(slices.Values(hazards))), ","))
}
