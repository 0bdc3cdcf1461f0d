package provider

import (
	"encoding/json"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/mapdefault"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
	"guardian.example/terraform-provider-guardian/internal/exactjson"
)

type trustRule struct {
	Project      string            `tfsdk:"project" json:"-"`
	Name         string            `tfsdk:"name" json:"name"`
	ID           string            `tfsdk:"id" json:"id,omitzero"`
	Issuer       string            `tfsdk:"issuer" json:"issuer"`
	Audience     string            `tfsdk:"audience" json:"audience"`
	Claims       map[string]string `tfsdk:"claims" json:"claims"`
	AnyOwner     bool              `tfsdk:"any_owner" json:"any_owner,omitzero"`
	Labels       map[string]string `tfsdk:"labels" json:"labels"`
	Permissions  []string          `tfsdk:"permissions" json:"permissions"`
	Environments []string          `tfsdk:"environments" json:"environments,omitzero"`
	KeyPrefixes  []string          `tfsdk:"key_prefixes" json:"key_prefixes,omitzero"`
	Networks     []string          `tfsdk:"networks" json:"networks,omitzero"`
	AccessEndsAt *string           `tfsdk:"access_ends_at" json:"access_ends_at"`
	Keys         *string           `tfsdk:"keys" json:"-"`
	HasKeys      bool              `tfsdk:"has_keys" json:"-"`
}

type trustRuleBody struct {
	trustRule
	KeySet     json.RawMessage `json:"keys,omitzero"`
	StoresKeys bool            `json:"has_keys,omitzero"`
	Warning    string          `json:"warning,omitzero"`
}

var trustRuleKind = kind[trustRule]{
	name:        "guardian_trust_rule",
	description: "A trust rule for pods or CI jobs. Every change replaces it, and so ends the tokens that it has issued.",
	identity:    []string{"project", "name"},
	missing:     client.TrustRuleNotFound,
	attributes: map[string]attribute{
		"project":  projectAttribute,
		"name":     requiredText("The name, which a job has in `GUARDIAN_TRUST_RULE`."),
		"id":       computedText("Its tokens act as `api-key:ID`."),
		"issuer":   requiredText("The claim `iss` of the tokens.").replacing(),
		"audience": defaultText("guardian", "A value of the claim `aud`.").replacing(),
		"claims": {replaces: true, Attribute: schema.MapAttribute{
			Required:    true,
			ElementType: types.StringType,
			Description: "The values that further claims must have. A value that ends in `*` is a prefix.",
		}},
		"any_owner": optionalFlag("`true` accepts claims that do not name one owner, so that the jobs of others can get access.").local(),
		"labels": {replaces: true, Attribute: schema.MapAttribute{
			Optional:    true,
			Computed:    true,
			Default:     mapdefault.StaticValue(types.MapValueMust(types.StringType, nil)),
			ElementType: types.StringType,
			Description: "The labels of its instances.",
		}},
		"permissions":    permissionsAttribute.replacing(),
		"environments":   environmentsAttribute.replacing(),
		"key_prefixes":   keyPrefixesAttribute.replacing(),
		"networks":       networksAttribute.replacing(),
		"access_ends_at": optionalText("When the access ends (RFC 3339). Default: never.").spelled(canonicalTime).replacing(),
		"keys": optionalText("The issuer's public keys as a JWK set, if the nodes cannot fetch them. After an import, " +
			"the first value is recorded without a comparison.").spelled(exactjson.Canonical).replacing().unreadable(),
		"has_keys": {replaces: true, Attribute: schema.BoolAttribute{Computed: true, Description: "Whether the rule has `keys`."}},
	},

	derive: func(_ *operation, config, plan, _ values) {
		plan["has_keys"] = types.BoolValue(!config["keys"].IsNull())
		if config["keys"].IsUnknown() {
			plan["has_keys"] = types.BoolUnknown()
		}
	},

	check: func(o *operation, change plannedChange[trustRule]) error {
		if !change.isKnown || !change.isNew {
			return nil
		}
		return o.checkWrite(change.wanted.creation(), change.wanted.Environments...)
	},

	checkRemoval: func(o *operation, prior trustRule) {
		o.checkDeletion(api.DeleteTrustRule(prior.Project, prior.Name))
	},

	read: func(o *operation, known trustRule) (trustRule, error) {
		var body trustRuleBody
		err := o.call(api.GetTrustRule(known.Project, known.Name), &body)
		current := body.trustRule
		current.Project = known.Project
		current.HasKeys = body.StoresKeys
		current.Keys = known.Keys
		// Somebody has created the rule again, with keys that cannot be read.
		if known.Keys != nil && known.ID != current.ID {
			current.Keys = new("{}")
		}
		return current, err
	},

	create: func(o *operation, wanted *trustRule) error {
		var created trustRuleBody
		err := o.call(wanted.creation(), &created)
		if created.Warning != "" {
			o.warn("%s", created.Warning)
		}
		wanted.ID = created.ID
		return err
	},

	remove: func(o *operation, prior trustRule) error {
		return o.call(api.DeleteTrustRule(prior.Project, prior.Name), nil)
	},
}

func (r trustRule) creation() api.Request {
	body := trustRuleBody{trustRule: r}
	body.ID = ""
	if r.Keys != nil {
		body.KeySet = json.RawMessage(*r.Keys)
	}
	return api.CreateTrustRule(r.Project).WithBody(body)
}
