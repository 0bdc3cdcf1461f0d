package provider

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
	"guardian.example/terraform-provider-guardian/internal/exactjson"
)

type policy struct {
	Project       string   `tfsdk:"project"`
	Environment   string   `tfsdk:"environment"`
	After         []string `tfsdk:"after"`
	Approvals     int64    `tfsdk:"approvals"`
	Approvers     []string `tfsdk:"approvers"`
	Automatic     *bool    `tfsdk:"automatic"`
	MinPlan       *string  `tfsdk:"min_plan"`
	Exceptions    string   `tfsdk:"exceptions"`
	WeeklyFreezes string   `tfsdk:"weekly_freezes"`
	Version       int64    `tfsdk:"version"`
	// Freezes are set by people during an incident or a sale, and only written back.
	Freezes json.RawMessage `tfsdk:"-"`
}

type policyBody struct {
	After         []string        `json:"after,omitzero"`
	Approvals     int64           `json:"approvals"`
	Approvers     []string        `json:"approvers,omitzero"`
	Automatic     *bool           `json:"automatic,omitzero"`
	MinPlan       json.RawMessage `json:"min_plan,omitzero"`
	Exceptions    json.RawMessage `json:"exceptions"`
	WeeklyFreezes json.RawMessage `json:"weekly_freezes"`
	Freezes       json.RawMessage `json:"freezes,omitzero"`
	ByName        bool            `json:"by_name,omitzero"`
	Version       int64           `json:"version,omitzero"`
	Warnings      []string        `json:"warnings,omitzero"`
}

func (b policyBody) isAutomatic() bool { return b.Automatic != nil && *b.Automatic }

// hasMinPlan also counts the plans of the exceptions.
func (b policyBody) hasMinPlan() bool {
	own, _ := exactjson.Parse(string(b.MinPlan))
	exceptions, _ := exactjson.Parse(string(b.Exceptions))

	plans := []any{own}
	for _, exception := range objectsIn(exceptions) {
		plans = append(plans, exception["min_plan"])
	}
	return len(objectsIn(plans)) > 0
}

var policyKind = kind[policy]{
	name: "guardian_policy",
	description: "The policy of an environment. It replaces a protection by name. " +
		"Loosening or destroying it needs a change request. Freezes with dates are left alone.",
	identity: []string{"project", "environment"},
	missing:  client.PolicyNotFound,
	attributes: map[string]attribute{
		"project":     projectAttribute,
		"environment": environmentAttribute,
		"approvals":   {Attribute: schema.Int64Attribute{Required: true, Description: "How many users must approve a change."}},
		"approvers":   optionalSet("The ids of the only users whose approvals count. Default: all who may approve.").limited(refuseEmail),
		"after": optionalSet("The environments that finish the stages of a change before this one gets it, if the change " +
			"reaches them too. Removing one loosens the policy. Default: none.").added(),
		"automatic": {isAdded: true, Attribute: schema.BoolAttribute{
			Optional: true,
			Description: "Whether the policy is [automatic](protection.md#automatic-policies). Switching it on loosens the policy. " +
				"Default: the server keeps what it has, and a new policy is automatic.",
		}},
		"min_plan": optionalText("The minimum plan of a rollout as JSON, such as " +
			"`jsonencode({ stages = [{ percent = 10, bake_seconds = 60 }], guard_seconds = 300 })`.").spelled(canonicalPlan),
		"exceptions": defaultText("[]", "A JSON list of other rules for some configs. Each can have `keys`, `prefixes`, "+
			"`schema`, `approvals` and `min_plan`. An exception keeps the plan of the policy, unless it has its own or `rollout = false`.").spelled(canonicalExceptions),
		"weekly_freezes": defaultText("[]", "A JSON list. Each item has `from` and `until`, such as `fri 16:00`, "+
			"a `time_zone` and a `reason`.").spelled(canonicalWeeklyFreezes),
		"version": versionAttribute,
	},
	revision: func(p policy) int64 { return p.Version },
	read:     readPolicy,

	create: func(o *operation, wanted *policy) error {
		return writePolicy(o, *wanted, 0)
	},

	update: func(o *operation, change transition[policy]) error {
		change.wanted.Freezes = change.current.Freezes
		// Otherwise the server would keep the stored ones.
		if change.wanted.After == nil && len(change.current.After) > 0 {
			change.wanted.After = []string{}
		}
		return writePolicy(o, change.wanted, change.prior.Version)
	},

	remove: func(o *operation, prior policy) error {
		return o.change(api.DeletePolicy(prior.Project, prior.Environment).IfVersion(prior.Version), nil)
	},

	check: func(o *operation, change plannedChange[policy]) error {
		if !change.isKnown {
			return nil
		}
		// The server refuses an environment that only this plan creates.
		change.wanted.After = slices.DeleteFunc(slices.Clone(change.wanted.After), func(name string) bool {
			return o.claims.has(environmentType, o.project+"/"+name) &&
				client.HasCode(o.call(api.GetEnvironment(o.project, name), nil), client.EnvironmentNotFound)
		})
		write, err := change.wanted.put()
		if err != nil {
			return err
		}
		err = o.preview(write)
		if client.HasCode(err, client.EnvironmentNotFound) {
			err = o.findEnvironments([]string{change.wanted.Environment})
		}
		return o.judgeCheck(err)
	},

	checkRemoval: func(o *operation, prior policy) {
		o.checkDeletion(api.DeletePolicy(prior.Project, prior.Environment))
		if current, err := readPolicy(o, prior); err == nil && cmp.Or(string(current.Freezes), "[]") != "[]" {
			o.warn("deleting it also deletes its freezes with dates, which no resource manages")
		}
	},
}

// readPolicy counts a protection by name as no policy, as the server's preconditions do.
func readPolicy(o *operation, known policy) (policy, error) {
	var body policyBody
	err := o.call(api.GetPolicy(known.Project, known.Environment), &body)
	if body.ByName {
		return policy{}, &client.Problem{Code: client.PolicyNotFound, Detail: "the environment is only protected by its name"}
	}

	current := policy{
		Project:       known.Project,
		Environment:   known.Environment,
		After:         body.After,
		Approvals:     body.Approvals,
		Approvers:     body.Approvers,
		Exceptions:    cmp.Or(string(body.Exceptions), "[]"),
		WeeklyFreezes: cmp.Or(string(body.WeeklyFreezes), "[]"),
		Version:       body.Version,
		Freezes:       body.Freezes,
	}
	// The server does not tell an empty set from none.
	if len(body.After) == 0 && len(known.After) == 0 {
		current.After = known.After
	}
	// A resource that does not name the attribute leaves it to others.
	if known.Automatic != nil {
		current.Automatic = new(body.isAutomatic())
	}
	if body.MinPlan != nil {
		current.MinPlan = new(string(body.MinPlan))
	}
	return current, err
}

func writePolicy(o *operation, wanted policy, version int64) error {
	write, err := wanted.put()
	if err != nil {
		return err
	}

	var written policyBody
	err = o.change(write.IfVersion(version), &written)
	for _, warning := range written.Warnings {
		o.warn("%s", warning)
	}
	return err
}

func (p policy) put() (api.Request, error) {
	body := policyBody{
		After:         p.After,
		Approvals:     p.Approvals,
		Approvers:     p.Approvers,
		Automatic:     p.Automatic,
		WeeklyFreezes: json.RawMessage(p.WeeklyFreezes),
		Freezes:       p.Freezes,
	}

	var err error
	body.Exceptions, err = editList(p.Exceptions, func(exception api.Object) {
		if plan, has := exception["min_plan"].(api.Object); has {
			spellOutIgnored(plan)
		} else if exception["rollout"] == nil {
			// Otherwise the server would keep a stored false.
			exception["rollout"] = true
		}
	})
	if err == nil && p.MinPlan != nil {
		body.MinPlan, err = edit(*p.MinPlan, spellOutIgnored)
	}
	return api.PutPolicy(p.Project, p.Environment).WithBody(body), err
}

// spellOutIgnored keeps the server from carrying the ignored measures and routes of the earlier plan over.
func spellOutIgnored(plan api.Object) {
	for _, member := range []string{"ignore", "ignore_routes"} {
		if plan[member] == nil {
			plan[member] = []any{}
		}
	}
}
