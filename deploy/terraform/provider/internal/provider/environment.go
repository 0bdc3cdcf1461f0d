package provider

import (
	"fmt"
	"strconv"
	"strings"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

type environment struct {
	Project      string   `tfsdk:"project" json:"-"`
	Name         string   `tfsdk:"name" json:"name"`
	Description  string   `tfsdk:"description" json:"description"`
	Base         *string  `tfsdk:"base" json:"base"`
	Abstract     bool     `tfsdk:"abstract" json:"abstract"`
	Unprotected  bool     `tfsdk:"unprotected" json:"unprotected,omitzero"`
	ForceDestroy bool     `tfsdk:"force_destroy" json:"-"`
	Allow        []string `tfsdk:"allow" json:"-"`
	Version      int64    `tfsdk:"version" json:"-"`
	// Revision is that of the creation.
	Revision int64 `tfsdk:"-" json:"revision,omitempty"`
}

const environmentType = "guardian_environment"

var environmentKind = kind[environment]{
	name:        environmentType,
	description: "An environment. To manage `default`, which every new project has, import it.",
	identity:    []string{"project", "name"},
	missing:     client.EnvironmentNotFound,
	attributes: map[string]attribute{
		"project":     projectAttribute,
		"name":        environmentAttribute,
		"description": defaultText("", "What the environment is for."),
		"base":        optionalText("The environment whose configs it inherits."),
		"abstract":    flag("Whether it is only a base, whose documents may be incomplete."),
		"unprotected": optionalFlag("`true` creates it without the [protection](protection.md#protection-by-name) " +
			"that the name of production brings.").local(),
		"force_destroy": forceDestroyAttribute,
		"allow":         allowAttribute("plaintext", "in_use", "fragment", "new_buckets", "idle_rule", "odd_user"),
		"version":       versionAttribute,
	},
	revision: func(e environment) int64 { return e.Revision },

	read: func(o *operation, known environment) (environment, error) {
		current := environment{Project: known.Project, ForceDestroy: known.ForceDestroy}
		response, err := o.send(api.GetEnvironment(known.Project, known.Name), &current)
		if err != nil {
			return current, err
		}
		// A proxy that compresses makes the ETag weak.
		current.Version, err = strconv.ParseInt(strings.Trim(response.Header.Get("ETag"), `W/"`), 10, 64)
		return current, err
	},

	create: func(o *operation, wanted *environment) error {
		return o.change(api.CreateEnvironment(wanted.Project).WithBody(wanted), nil)
	},

	update: func(o *operation, change transition[environment]) error {
		patch := change.wanted.patchFrom(change.prior)
		if len(patch) == 0 {
			return nil
		}
		return o.change(api.UpdateEnvironment(o.project, change.prior.Name).IfVersion(change.prior.Version).WithBody(patch), nil)
	},

	remove: removeEnvironment,

	check:            checkEnvironment,
	checkReplacement: checkEnvironmentRename,

	checkRemoval: func(o *operation, prior environment) {
		o.checkContainerDeletion(api.DeleteEnvironment(prior.Project, prior.Name), prior.ForceDestroy)
	},
}

func checkEnvironment(o *operation, change plannedChange[environment]) error {
	wanted := change.wanted
	if change.isKnown && !change.isNew && wanted.Unprotected != change.prior.Unprotected {
		if err := checkLateProtection(o, wanted); err != nil {
			return err
		}
	}

	var write api.Request
	switch patch := wanted.patchFrom(change.prior); {
	case !change.isKnown:
		o.remember(step{})
		return nil
	case change.isNew:
		o.remember(step{body: api.Object{"create_environment": wanted}})
		write = api.CreateEnvironment(o.project).WithBody(wanted)
	case len(patch) > 0:
		o.remember(step{body: api.Object{"update_environment": api.Object{"name": wanted.Name, "change": patch}}})
		write = api.UpdateEnvironment(o.project, wanted.Name).IfAnyVersion().WithBody(patch)
	default:
		return nil
	}

	var bases []string
	if wanted.Base != nil {
		bases = append(bases, *wanted.Base)
	}
	err := o.checkWrite(write, bases...)
	// The dry run sees the stored documents of the base, which this plan may change.
	mayLoseHazard := client.HasCode(err, client.UnsafeChange) && wanted.Base != nil && o.memory().steps.writesTo(*wanted.Base)
	if mayLoseHazard || client.HasCode(err, client.ValidationFailed, client.ContractViolated, client.DocumentTooLarge) {
		o.warnOfRefusal(err)
		return nil
	}
	return err
}

// checkLateProtection is for a new value of unprotected, which the server heeds only at the creation.
func checkLateProtection(o *operation, wanted environment) error {
	var policy policyBody
	err := o.call(api.GetPolicy(o.project, wanted.Name), &policy)
	switch {
	case wanted.Unprotected && policy.ByName:
		return fmt.Errorf("unprotected counts only at the creation. First run `guardian policy delete %s --project %s`",
			wanted.Name, o.project)
	case !wanted.Unprotected && client.HasCode(err, client.PolicyNotFound):
		o.warn("unprotected counts only at the creation, so only a guardian_policy protects it now")
	}
	return nil
}

func checkEnvironmentRename(o *operation, prior environment) error {
	if prior.ForceDestroy {
		return nil
	}

	err := o.dryRun(api.DeleteEnvironment(prior.Project, prior.Name), nil)
	if holdsConfigs(err) {
		return refuseRename(err)
	}
	// This refusal hides whether the environment has configs.
	if client.HasCode(err, client.EnvironmentIsBase) {
		var page struct{ Items []listedConfig }
		if o.call(api.ListConfigs(prior.Project, prior.Name).WithQuery("page_size", "1"), &page) == nil && len(page.Items) > 0 {
			return refuseRename(fmt.Errorf("it has configs, and %w", err))
		}
	}
	return nil
}

// patchFrom has only what differs, because setting the same base again can change whether secrets are inherited.
func (e environment) patchFrom(prior environment) api.Object {
	patch := api.Object{}
	if e.Description != prior.Description {
		patch["description"] = e.Description
	}
	if !isSame(e.Base, prior.Base) {
		patch["base"] = e.Base
	}
	if e.Abstract != prior.Abstract {
		patch["abstract"] = e.Abstract
	}
	return patch
}

func removeEnvironment(o *operation, prior environment) error {
	deletion := api.DeleteEnvironment(prior.Project, prior.Name)
	if !prior.ForceDestroy {
		return o.deleteIfEmpty(deletion)
	}

	// The server may say so only after the inheriting environments have lost the configs.
	others, err := client.List[environment](o.ctx, o.client, api.ListEnvironments(prior.Project))
	if err != nil {
		return err
	}
	for _, other := range others {
		if isSame(other.Base, &prior.Name) {
			return fmt.Errorf("it is the base of %s, so force_destroy has deleted nothing", other.Name)
		}
	}
	return o.deleteWithConfigs(deletion.WithQuery("inherited", "true"), []environment{prior})
}
