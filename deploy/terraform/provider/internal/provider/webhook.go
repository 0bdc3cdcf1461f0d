package provider

import (
	"encoding/json"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

type webhook struct {
	Project      string   `tfsdk:"project" json:"-"`
	ID           string   `tfsdk:"id" json:"-"`
	URL          string   `tfsdk:"url" json:"url"`
	Events       []string `tfsdk:"events" json:"events"`
	Environments []string `tfsdk:"environments" json:"environments"`
	Format       string   `tfsdk:"format" json:"format"`
	Secret       *string  `tfsdk:"secret" json:"-"`
	State        string   `tfsdk:"-" json:"state,omitzero"`
	Reason       string   `tfsdk:"-" json:"reason,omitzero"`
}

var webhookKind = kind[webhook]{
	name:        "guardian_webhook",
	description: "A webhook. A disabled one gets a warning, and stays disabled. A rotation of its secret is not noticed.",
	identity:    []string{"project", "id"},
	missing:     client.WebhookNotFound,
	attributes: map[string]attribute{
		"project": projectAttribute,
		"id":      computedText("The number, as in `guardian webhook list`."),
		"url": {Attribute: schema.StringAttribute{
			Required: true, Sensitive: true, Description: "Where events are posted. It is stored in the state.",
		}},
		"events":       defaultEmptySet("The types of events, such as `config.put` or `change.*`. Default: all."),
		"environments": defaultEmptySet("The environments whose events are sent. Default: all."),
		"format":       defaultText("standard", "`standard` or `slack`.").spelled(oneOf("standard", "slack")),
		"secret":       secretAttribute,
	},

	check: func(o *operation, change plannedChange[webhook]) error {
		if !change.isKnown {
			return nil
		}
		write := api.CreateWebhook(o.project).WithBody(change.wanted)
		if !change.isNew {
			write = change.wanted.patch(change.prior.ID)
		}
		return o.checkWrite(write, change.wanted.Environments...)
	},

	checkRemoval: func(o *operation, prior webhook) {
		o.checkDeletion(api.DeleteWebhook(prior.Project, prior.ID))
	},

	read: func(o *operation, known webhook) (webhook, error) {
		current := webhook{Project: known.Project, ID: known.ID, Secret: known.Secret}
		err := o.call(api.GetWebhook(known.Project, known.ID), &current)
		if current.State == "disabled" {
			o.warn("it is disabled: %s", current.Reason)
		}
		if current.URL == "(sealed)" {
			o.warn("its URL is not compared, because the node lacks the root key")
			current.URL = known.URL
		}
		return current, err
	},

	create: func(o *operation, wanted *webhook) error {
		var created struct {
			ID     json.Number `json:"id"`
			Secret *string     `json:"secret"`
		}
		err := o.call(api.CreateWebhook(wanted.Project).WithBody(wanted), &created)
		wanted.ID = created.ID.String()
		wanted.Secret = created.Secret
		return err
	},

	update: func(o *operation, change transition[webhook]) error {
		return o.call(change.wanted.patch(change.prior.ID), nil)
	},

	remove: func(o *operation, prior webhook) error {
		return o.call(api.DeleteWebhook(prior.Project, prior.ID), nil)
	},
}

// patch removes a filter by name, because an empty list would keep it.
func (w webhook) patch(id string) api.Request {
	return api.UpdateWebhook(w.Project, id).WithBody(struct {
		webhook
		AllEvents       bool `json:"all_events,omitzero"`
		AllEnvironments bool `json:"all_environments,omitzero"`
	}{w, len(w.Events) == 0, len(w.Environments) == 0})
}
