package provider

import (
	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

type project struct {
	Name         string `tfsdk:"name" json:"name"`
	DisplayName  string `tfsdk:"display_name" json:"display_name"`
	ForceDestroy bool   `tfsdk:"force_destroy" json:"-"`
	Revision     int64  `tfsdk:"-" json:"revision,omitempty"`
}

const projectType = "guardian_project"

var projectKind = kind[project]{
	name: projectType,
	description: "A project, which starts with the environment `default`. Its quotas and retention are left alone. " +
		"Destroying it also deletes its environments, schemas and credentials.",
	identity: []string{"name"},
	missing:  client.ProjectNotFound,
	attributes: map[string]attribute{
		"name":          projectAttribute,
		"display_name":  defaultText("", "The name for people."),
		"force_destroy": forceDestroyAttribute,
	},
	revision: func(p project) int64 { return p.Revision },

	read: func(o *operation, known project) (project, error) {
		current := project{ForceDestroy: known.ForceDestroy}
		err := o.call(api.GetProject(known.Name), &current)
		return current, err
	},

	create: func(o *operation, wanted *project) error {
		return o.call(api.CreateProject().WithBody(wanted), nil)
	},

	update: func(o *operation, change transition[project]) error {
		if change.wanted.DisplayName == change.prior.DisplayName {
			return nil
		}
		return o.call(api.UpdateProject(o.project).WithBody(api.Object{"display_name": change.wanted.DisplayName}), nil)
	},

	check: func(o *operation, change plannedChange[project]) error {
		if !o.isSuccessor {
			return nil
		}
		return o.checkWrite(api.CreateProject().WithBody(change.wanted))
	},

	checkReplacement: func(o *operation, prior project) error {
		if prior.ForceDestroy {
			return nil
		}
		if err := o.dryRun(api.DeleteProject(prior.Name), nil); holdsConfigs(err) {
			return refuseRename(err)
		}
		return nil
	},

	checkRemoval: func(o *operation, prior project) {
		o.warn("deleting it also deletes its schemas, credentials and webhooks, also those that no resource manages")
		o.checkContainerDeletion(api.DeleteProject(prior.Name), prior.ForceDestroy)
	},

	remove: func(o *operation, prior project) error {
		deletion := api.DeleteProject(prior.Name)
		if !prior.ForceDestroy {
			return o.deleteIfEmpty(deletion)
		}

		environments, err := client.List[environment](o.ctx, o.client, api.ListEnvironments(prior.Name))
		if err != nil {
			return err
		}
		return o.deleteWithConfigs(deletion, environments)
	},
}
