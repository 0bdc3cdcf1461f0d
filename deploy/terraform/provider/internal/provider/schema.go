package provider

import (
	"encoding/json"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
	"guardian.example/terraform-provider-guardian/internal/exactjson"
)

type jsonSchema struct {
	Project  string   `tfsdk:"project"`
	Name     string   `tfsdk:"name"`
	Content  string   `tfsdk:"content"`
	Mode     string   `tfsdk:"mode"`
	Allow    []string `tfsdk:"allow"`
	Version  int64    `tfsdk:"version"`
	Revision int64    `tfsdk:"-"`
}

type schemaBody struct {
	Name     string          `json:"name,omitzero"`
	Schema   json.RawMessage `json:"schema"`
	Mode     string          `json:"mode"`
	Version  int64           `json:"version,omitzero"`
	Revision int64           `json:"revision,omitzero"`
}

var schemaKind = kind[jsonSchema]{
	name:        "guardian_schema",
	description: "The newest version of a schema. Each change registers a new version.",
	identity:    []string{"project", "name"},
	missing:     client.SchemaNotFound,
	attributes: map[string]attribute{
		"project": projectAttribute,
		"name":    requiredText("The name of the schema."),
		"content": requiredText("The JSON Schema.").spelled(exactjson.Canonical),
		"mode": defaultText("strict", "`strict` refuses a version that a stored document fails, and `ratchet` accepts it.").
			spelled(oneOf("strict", "ratchet")),
		"allow":   allowAttribute("plaintext", "unknown_keyword"),
		"version": versionAttribute,
	},
	revision: func(s jsonSchema) int64 { return s.Revision },
	check:    checkSchema,

	checkReplacement: warnOfDeletingFirst[jsonSchema]("that fails while configs are bound to it"),

	checkRemoval: func(o *operation, prior jsonSchema) {
		o.checkDeletion(api.DeleteSchema(prior.Project, prior.Name))
	},

	read: func(o *operation, known jsonSchema) (jsonSchema, error) {
		var body schemaBody
		err := o.call(api.GetSchema(known.Project, known.Name), &body)
		return jsonSchema{
			Project:  known.Project,
			Name:     known.Name,
			Content:  string(body.Schema),
			Mode:     body.Mode,
			Version:  body.Version,
			Revision: body.Revision,
		}, err
	},

	create: func(o *operation, wanted *jsonSchema) error {
		return writeSchema(o, api.CreateSchema(wanted.Project).WithBody(wanted.body()))
	},

	update: func(o *operation, change transition[jsonSchema]) error {
		body := schemaBody{Schema: json.RawMessage(change.wanted.Content), Mode: change.wanted.Mode}
		return writeSchema(o, api.UpdateSchema(o.project, change.prior.Name).IfVersion(change.prior.Version).WithBody(body))
	},

	remove: func(o *operation, prior jsonSchema) error {
		return o.change(api.DeleteSchema(prior.Project, prior.Name).IfVersion(prior.Version), nil)
	},
}

func (s jsonSchema) body() schemaBody {
	return schemaBody{Name: s.Name, Schema: json.RawMessage(s.Content), Mode: s.Mode}
}

func writeSchema(o *operation, write api.Request) error {
	var warnings schemaWarnings
	err := o.change(write, &warnings)
	warnings.report(o)
	return err
}

func checkSchema(o *operation, change plannedChange[jsonSchema]) error {
	planned := step{references: change.wanted.Content}
	if change.isNew {
		planned.newSchema = change.wanted.Name
	}

	if change.isKnown {
		body := change.wanted.body()
		planned.body = api.Object{"put_schema": body}
		if err := o.checkStep(planned); err != nil {
			return err
		}
		// Planned documents must be checked against it even if a stored one fails it.
		body.Mode = "ratchet"
		planned.body = api.Object{"put_schema": body}
	}
	o.remember(planned)
	return nil
}

// schemaWarnings are about keywords that check nothing.
type schemaWarnings struct {
	Warnings []struct {
		Pointer string `json:"pointer"`
		Message string `json:"message"`
	} `json:"warnings"`
}

func (w schemaWarnings) report(o *operation) {
	for _, warning := range w.Warnings {
		o.warn("%s: %s", warning.Pointer, warning.Message)
	}
}
