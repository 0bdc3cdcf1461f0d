package provider

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
	"guardian.example/terraform-provider-guardian/internal/exactjson"
)

type config struct {
	Project        string             `tfsdk:"project"`
	Environment    string             `tfsdk:"environment"`
	Key            string             `tfsdk:"key"`
	Content        string             `tfsdk:"content"`
	Mode           string             `tfsdk:"mode"`
	Schema         *string            `tfsdk:"schema"`
	Allow          []string           `tfsdk:"allow"`
	Secrets        map[string]*string `tfsdk:"secrets_wo"`
	SecretsVersion *int64             `tfsdk:"secrets_wo_version"`
	SecretPointers []string           `tfsdk:"secret_pointers"`
	SecretsDigest  *string            `tfsdk:"ciphertext_digest"`
	PendingRequest *int64             `tfsdk:"pending_request"`
	Version        int64              `tfsdk:"version"`
	Revision       int64              `tfsdk:"-"`
	// Ciphertexts are the sealed values by pointer, also those that the provider has not written.
	Ciphertexts map[string]any `tfsdk:"-"`
	// HasCopies: it is a flag with copies of segments.
	HasCopies bool `tfsdk:"-"`
	// HasForeignKill: it is a flag that somebody else has killed. Content lacks that kill.
	HasForeignKill bool `tfsdk:"-"`
}

type configBody struct {
	Content  json.RawMessage        `json:"content"`
	Mode     string                 `json:"mode"`
	Schema   struct{ Name *string } `json:"schema"`
	Secrets  []string               `json:"secrets"`
	Version  int64                  `json:"version"`
	Revision int64                  `json:"revision"`
}

var configKind = kind[config]{
	name:        "guardian_config",
	description: "The layer of a config in one environment, without what it inherits.",
	identity:    []string{"project", "environment", "key"},
	missing:     client.ConfigNotFound,
	attributes: map[string]attribute{
		"project":     projectAttribute,
		"environment": environmentAttribute,
		"key":         requiredText("The key of the config."),
		"content": requiredText("The document as JSON, without its secret values. With `hide`, it is `\"null\"`.").
			spelled(exactjson.Canonical),
		"mode": defaultText("replace", "How it combines with the base: `replace`, `merge` or `hide`.").
			spelled(oneOf("replace", "merge", "hide")),
		"schema": optionalText("The name of its schema. A pin to a version stays until the name changes. Default: that of the base."),
		"allow":  allowAttribute("plaintext", "fragment", "new_buckets", "idle_rule", "odd_user", "less_protection"),
		"secrets_wo": {Attribute: schema.MapAttribute{
			Optional:    true,
			WriteOnly:   true,
			Sensitive:   true,
			ElementType: types.StringType,
			Description: "The secret strings by JSON Pointer. `content` must have the object that holds each, but not the member.",
		}},
		"secrets_wo_version": {Attribute: schema.Int64Attribute{
			Optional: true, Description: "Required with `secrets_wo`. Change it to write the secret values again.",
		}},
		"secret_pointers": {Attribute: schema.SetAttribute{
			Computed: true, ElementType: types.StringType, Description: "The pointers of the secrets that `secrets_wo` has written. Other secrets are left alone.",
		}},
		"ciphertext_digest": {isVolatile: true, Attribute: schema.StringAttribute{
			Computed: true, Description: "A digest of their ciphertext, which shows when somebody has changed one.",
		}},
		"pending_request": {isVolatile: true, Attribute: schema.Int64Attribute{
			Computed: true, Description: "The change request of an earlier apply that has not ended, or has not passed a guard that the apply waits for.",
		}},
		"version": versionAttribute,
	},
	revision: func(c config) int64 { return c.Revision },
	read:     readConfig,
	refresh:  refreshConfig,
	check:    checkConfig,

	isRewritten:  func(c config) bool { return c.HasCopies },
	checkRemoval: checkConfigRemoval,

	checkReplacement: warnOfDeletingFirst[config]("applications have neither config until the new one is applied"),

	derive: func(o *operation, configured, plan, state values) {
		plan["secret_pointers"] = plannedPointers(configured, state)
		plan["pending_request"] = types.Int64Null()
		ignorePlannedCopies(o, plan, state)
	},

	create: func(o *operation, wanted *config) error {
		return writeConfig(o, *wanted, config{})
	},

	update: func(o *operation, change transition[config]) error {
		seen := change.current
		seen.Version = change.prior.Version
		return despiteNewCopies(o, seen, func(current config) error { return writeConfig(o, change.wanted, current) })
	},

	remove: func(o *operation, prior config) error {
		seen, err := readConfig(o, prior)
		if err != nil {
			return err
		}
		seen.Version = prior.Version
		return despiteNewCopies(o, seen, func(current config) error {
			if err := refuseDeletion(o, prior); err != nil {
				return err
			}
			return o.change(api.DeleteConfig(prior.Project, prior.Environment, prior.Key).IfVersion(current.Version), nil)
		})
	},
}

func readConfig(o *operation, known config) (config, error) {
	return readConfigFrom(o, known, api.GetConfig(known.Project, known.Environment, known.Key))
}

func readConfigFrom(o *operation, known config, read api.Request) (config, error) {
	var body configBody
	if err := o.call(read.WithQuery("layer", "own").WithQuery("reveal", "false"), &body); err != nil {
		return config{}, err
	}

	current := config{
		Project:        known.Project,
		Environment:    known.Environment,
		Key:            known.Key,
		Content:        string(body.Content),
		Mode:           cmp.Or(body.Mode, "replace"),
		Schema:         body.Schema.Name,
		SecretsVersion: known.SecretsVersion,
		Version:        body.Version,
		Revision:       body.Revision,
	}
	if err := current.extractSecrets(body.Secrets); err != nil {
		return current, err
	}
	if err := current.ignoreForeignSecrets(known); err != nil {
		return current, err
	}
	if err := current.ignoreCopies(o, known); err != nil {
		return current, err
	}
	err := current.ignoreForeignKill(o, known)
	return current, err
}

// refreshConfig also makes a changed ciphertext and an unfinished request show in the plan.
func refreshConfig(o *operation, known config) (config, error) {
	current, readErr := readConfig(o, known)
	isDeleted := client.HasCode(readErr, client.ConfigNotFound)
	if readErr != nil && !isDeleted {
		return current, readErr
	}
	if current.HasForeignKill {
		o.warn("the flag is killed, so it is left alone until `%s`", current.command("flag on"))
	}
	if !isSame(current.SecretsDigest, known.SecretsDigest) {
		// The values are not those that the provider wrote, so it may write them again, but not remove them.
		current.SecretsVersion, current.SecretPointers, current.SecretsDigest = nil, []string{}, nil
	}

	requests, err := o.earlierRequests()
	if err != nil {
		return current, err
	}
	// An apply saves a version that is still guarded only if it need not wait for the guard.
	isSettled := known.Version == current.Version && known.PendingRequest == nil
	for _, request := range requests {
		if !o.concerns(request) || isSettled && request.isGuarded() {
			continue
		}
		if err := o.recoverAutomatic(&request); err != nil {
			return current, err
		}

		switch {
		case request.hasSucceeded():
		case isDeleted && request.isGuarded():
			// The guard may bring the config back.
			known.PendingRequest = &request.ID
			return known, nil
		case request.isPending(), request.isApplied() && request.AppliedRevision == current.Revision:
			current.PendingRequest = &request.ID
		}
	}
	return current, readErr
}

func writeConfig(o *operation, wanted, current config) error {
	body, err := wanted.bodyOver(current)
	if err != nil {
		return err
	}
	if err := tryWrite(o, wanted, current, body); err != nil {
		return err
	}
	missed := missedByKill(o, wanted, current, body)
	err = o.change(api.Transact(wanted.Project).WithBody(transaction(wanted.put(body, current.Version))), nil)
	return cmp.Or(err, missed)
}

// tryWrite fails if the write would end a kill unasked, or if the server would seal a part of content.
func tryWrite(o *operation, wanted, current config, body api.Object) error {
	var tried configBody
	put := api.PutConfig(wanted.Project, wanted.Environment, wanted.Key).WithQuery("overwrite", "true")
	// With apply, it meets the secrets that the requests before it will write.
	response, err := o.sendDryRun(put.WithQuery("apply", "when_ready").WithBody(body), &tried)
	// The check of the plan, or the write itself, reports any other refusal.
	if errors.Is(err, client.ErrUnavailable) {
		return err
	}
	if err := refuseEndOfKill(wanted, current, response); err != nil {
		return err
	}
	return refusePlainSecrets(wanted, tried.Secrets)
}

func checkConfig(o *operation, change plannedChange[config]) error {
	wanted := change.wanted
	planned := step{key: wanted.Key, environment: wanted.Environment}
	if !change.isKnown {
		o.remember(planned)
		return nil
	}

	// The state lacks the ciphertexts that the write will keep.
	current := change.prior
	if !change.isNew {
		var err error
		// A guard may still bring a deleted config back.
		if current, err = readConfig(o, change.prior); err != nil && !client.HasCode(err, client.ConfigNotFound) {
			return o.judgeCheck(err)
		}
	}
	body, err := wanted.bodyOver(current)
	if err != nil {
		return err
	}
	if err := tryWrite(o, wanted, current, body); err != nil {
		return err
	}
	if err := refuseNewBuckets(o, change.replaced, wanted.put(body, "any")); err != nil {
		return err
	}
	warnOfSecrets(o, current, wanted)

	operations := []api.Object{wanted.put(body, "any")}
	// Without a version, the server would say that the kill stays.
	if current.hasKill() && change.replaced == nil {
		operations[0] = wanted.put(body, current.Version)
	}
	// A layer that moves to another environment cannot build on its former self.
	if old := change.replaced; old != nil && old.Project == wanted.Project && old.Key == wanted.Key {
		operations = append(operations, old.deletion())
	}
	planned.body = api.Object{"transaction": transaction(operations...)}
	_, planned.segments = withoutCopies(wanted.Content)
	if wanted.Schema != nil {
		planned.references = *wanted.Schema
	}

	err = o.checkStep(planned)
	o.remember(planned)
	return err
}

// refuseNewBuckets tries a new key as one transaction. The apply makes two changes, in which the server sees no rename.
func refuseNewBuckets(o *operation, old *config, put api.Object) error {
	if old == nil || old.Project != o.project || old.Key == put["key"] {
		return nil
	}
	err := o.dryRun(api.Transact(o.project).WithBody(transaction(put, old.deletion())), nil)
	if problem, is := errors.AsType[*client.Problem](err); is && problem.Hazard == "new_buckets" {
		return err
	}
	return nil
}

func checkConfigRemoval(o *operation, prior config) {
	if _, err := readConfig(o, prior); client.HasCode(err, client.ConfigNotFound) {
		return
	}
	if err := refuseDeletion(o, prior); err != nil {
		o.warn("the apply will refuse to delete it: %v", err)
	}
	o.checkDeletion(api.DeleteConfig(prior.Project, prior.Environment, prior.Key).IfAnyVersion())
}

// refuseDeletion protects what the provider could not write again. It cannot tell a deletion from half of a replacement.
// A deletion waits in the queue, so it reads the config as the requests before it will leave it.
func refuseDeletion(o *operation, prior config) error {
	queued := api.GetConfig(prior.Project, prior.Environment, prior.Key).WithQuery("queued", "true")
	current, err := readConfigFrom(o, prior, queued)
	switch {
	case client.HasCode(err, client.ConfigNotFound):
		return nil
	case err != nil:
		return err
	case current.HasForeignKill:
		return fmt.Errorf("that would end the kill of the flag. First run `%s`, or `%s`", prior.command("flag on"), prior.command("delete"))
	}
	return current.refuseLossOfSecrets()
}

// command is the command line that does something to this config.
func (c config) command(verb string) string {
	return fmt.Sprintf("guardian %s %s --project %s --env %s", verb, c.Key, c.Project, c.Environment)
}

func transaction(operations ...api.Object) api.Object {
	return api.Object{"operations": operations}
}

// put is an operation of a transaction. Unlike the headers of a PUT, its version 0 means "no own layer" with and without a base.
func (c config) put(body api.Object, expectedVersion any) api.Object {
	put := api.Object{"op": "put", "environment": c.Environment, "key": c.Key, "expected_version": expectedVersion}
	maps.Copy(put, body)
	if c.Mode == "hide" {
		delete(put, "content")
	}
	return put
}

// deletion is an operation of a transaction that is only tried.
func (c config) deletion() api.Object {
	return api.Object{"op": "delete", "environment": c.Environment, "key": c.Key, "expected_version": "any"}
}

// bodyOver returns the body of the write that turns current into c.
func (c config) bodyOver(current config) (api.Object, error) {
	if c.Mode == "hide" && strings.TrimSpace(c.Content) != "null" {
		return nil, errors.New(`with the mode hide, content must be "null"`)
	}
	if err := current.refuseLossOfSecrets(); err != nil && c.Mode == "hide" {
		return nil, err
	}

	document, err := c.documentWithSecrets(current)
	body := api.Object{"content": document, "mode": c.Mode}
	if len(c.Secrets) > 0 {
		body["secrets"] = slices.Sorted(maps.Keys(c.Secrets))
	}

	switch {
	case isSame(c.Schema, current.Schema):
		// Without the member, the server keeps the binding and its pin.
	case c.Schema == nil:
		body["inherit_schema"] = true
	default:
		body["schema"] = api.Object{"name": c.Schema}
	}
	return body, err
}
