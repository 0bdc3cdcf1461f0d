package provider

import (
	"errors"
	"strings"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

type role struct {
	Name        string   `tfsdk:"name" json:"-"`
	Description string   `tfsdk:"description" json:"description"`
	Permissions []string `tfsdk:"permissions" json:"permissions"`
}

const roleType = "guardian_role"

var roleKind = kind[role]{
	name:        roleType,
	description: "A custom role, which all projects can use. Destroying it revokes it from all users and groups.",
	identity:    []string{"name"},
	missing:     client.RoleNotFound,
	attributes: map[string]attribute{
		"name":        requiredText("The name of the role."),
		"description": defaultText("", "What the role is for."),
		"permissions": permissionsAttribute,
	},

	check: checkRole,

	checkRemoval: func(o *operation, _ role) {
		o.warn("deleting it revokes it from all users and groups, also from those that no resource manages")
	},

	read: func(o *operation, known role) (role, error) {
		current := role{Name: known.Name}
		err := o.call(api.GetRole(known.Name), &current)
		return current, err
	},

	create: func(o *operation, wanted *role) error {
		return o.call(api.PutRole(wanted.Name).WithHeader("If-None-Match", "*").WithBody(wanted), nil)
	},

	update: func(o *operation, change transition[role]) error {
		return o.call(api.PutRole(change.wanted.Name).WithBody(change.wanted), nil)
	},

	remove: func(o *operation, prior role) error {
		o.deletedRoles.Store(prior.Name, true)
		return o.call(api.DeleteRole(prior.Name), nil)
	},
}

// checkRole finds a misspelt permission before a replacement. A role has no dry run, but an API key has the same permissions.
func checkRole(o *operation, change plannedChange[role]) error {
	if !o.isSuccessor {
		return nil
	}

	key := api.Object{"name": change.wanted.Name, "permissions": change.wanted.Permissions}
	err := o.dryRun(api.CreatePlatformApiKey().WithBody(key), nil)
	if problem, is := errors.AsType[*client.Problem](err); is && strings.HasPrefix(problem.Field, "permissions[") {
		return err
	}
	if err != nil && !isRefusal(err) {
		o.warnOfUncheckedSuccessor(err.Error())
	}
	return nil
}
