package provider

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

type apiKey struct {
	Project      string   `tfsdk:"project" json:"-"`
	ID           string   `tfsdk:"id" json:"id,omitzero"`
	Name         string   `tfsdk:"name" json:"name"`
	Permissions  []string `tfsdk:"permissions" json:"permissions,omitzero"`
	Monitor      bool     `tfsdk:"monitor" json:"monitor,omitzero"`
	Environments []string `tfsdk:"environments" json:"environments,omitzero"`
	KeyPrefixes  []string `tfsdk:"key_prefixes" json:"key_prefixes,omitzero"`
	Networks     []string `tfsdk:"networks" json:"networks,omitzero"`
	ExpiresAt    *string  `tfsdk:"expires_at" json:"expires_at"`
	Secret       *string  `tfsdk:"secret" json:"key,omitzero"`
	Status       string   `tfsdk:"status" json:"-"`
	Prefix       string   `tfsdk:"-" json:"prefix,omitzero"`
}

var apiKeyKind = kind[apiKey]{
	name:        "guardian_api_key",
	description: "An API key of a project. It can gain permissions. Every other change replaces it, and so revokes its secret.",
	identity:    []string{"project", "id"},
	missing:     client.APIKeyNotFound,
	attributes: map[string]attribute{
		"project":     projectAttribute,
		"id":          computedText("The id, as in `guardian api-key list`."),
		"name":        requiredText("The name for people.").replacing(),
		"permissions": optionalSet("The permissions, such as `config:document:read`. Every key needs them, except that of a monitor.").replacing().growing(),
		// The state of an earlier release lacks it, which must not revoke the key.
		"monitor": flag("Whether it is the key of a [monitor](rollouts.md#alarms), which only sends alarms. " +
			"It needs `environments`, and has no `permissions` and no `key_prefixes`.").replacing().unreadable(),
		"environments": environmentsAttribute.replacing(),
		"key_prefixes": keyPrefixesAttribute.replacing(),
		"networks":     networksAttribute.replacing(),
		"expires_at":   optionalText("When it expires (RFC 3339). Default: never.").spelled(canonicalTime).replacing(),
		"secret":       secretAttribute,
		"status": defaultText("active", "`active`, `expired`, or `rotated` if `secret` is outdated. "+
			"The next apply replaces a key that is not active, unless `ignore_changes` has this attribute.").
			limited(requireActive).replacing(),
	},
	create: createAPIKey,

	checkReplacement: func(o *operation, _ apiKey) error {
		o.warn("the apply revokes its secret. To move running applications, add a second key, and remove this one later")
		return nil
	},

	check: checkAPIKey,

	checkRemoval: func(o *operation, prior apiKey) {
		o.checkDeletion(api.RevokeApiKey(prior.Project, prior.ID))
	},

	update: func(o *operation, change transition[apiKey]) error {
		return o.call(change.wanted.grant(), nil)
	},

	read: func(o *operation, known apiKey) (apiKey, error) {
		current := apiKey{Project: known.Project, Secret: known.Secret}
		err := o.call(api.GetApiKey(known.Project, known.ID), &current)
		if current.Monitor {
			current.Permissions = nil
		}
		current.Status = current.statusAt(time.Now())
		return current, err
	},

	remove: revokeAPIKey,
}

// revokeAPIKey also names what the key has created, because that stays valid.
func revokeAPIKey(o *operation, prior apiKey) error {
	var leftovers struct {
		Remaining []struct{ Kind, ID string }
		Unlisted  int64
	}
	err := o.call(api.RevokeApiKey(prior.Project, prior.ID), &leftovers)

	var names []string
	for _, one := range leftovers.Remaining {
		names = append(names, one.Kind+" "+one.ID)
	}
	if leftovers.Unlisted > 0 {
		names = append(names, fmt.Sprint(leftovers.Unlisted, " unlisted"))
	}
	if len(names) > 0 {
		o.warn("it is revoked, but what it has created stays valid: %s", strings.Join(names, ", "))
	}
	return err
}

func checkAPIKey(o *operation, change plannedChange[apiKey]) error {
	wanted := change.wanted
	if !change.isKnown {
		return nil
	}
	if wanted.Monitor == (wanted.Permissions != nil) {
		return errors.New("it needs either permissions or monitor = true, and cannot have both")
	}
	if !change.isNew {
		return o.checkWrite(wanted.grant())
	}

	// No working key is at stake, and an error would also stop `tofu destroy` once a key has expired.
	wanted.ID, wanted.Secret = "", nil
	if wanted.statusAt(time.Now()) == "expired" && (change.replaced == nil || change.replaced.Status == "expired") {
		o.warn("the apply will fail, because expires_at has passed. Set a later time, or remove the resource")
		return nil
	}
	o.warnOfMissingEnvironments(wanted.Environments)
	return o.checkWrite(api.CreateApiKey(wanted.Project).WithBody(wanted))
}

// requireActive limits the status, which is optional only because ignore_changes has no effect on a read-only attribute.
func requireActive(status string) error {
	if status != "active" {
		return errors.New("it can only be set to active. To keep a key that is not active, add status to ignore_changes")
	}
	return nil
}

// grant adds the permissions that the key on the server lacks.
func (k apiKey) grant() api.Request {
	return api.AddApiKeyPermissions(k.Project, k.ID).WithBody(api.Object{"permissions": k.Permissions})
}

func (k apiKey) statusAt(now time.Time) string {
	if k.Secret != nil && !strings.HasPrefix(*k.Secret, k.Prefix) {
		return "rotated"
	}
	if k.ExpiresAt != nil {
		if expiry, err := time.Parse(time.RFC3339, *k.ExpiresAt); err == nil && !now.Before(expiry) {
			return "expired"
		}
	}
	return "active"
}

// createAPIKey revokes a key whose response was lost, because nobody has its secret, and creates another.
func createAPIKey(o *operation, wanted *apiKey) error {
	const attemptsMax = 3
	for range attemptsMax {
		err := o.call(api.CreateApiKey(wanted.Project).WithBody(*wanted), wanted)
		lost, is := errors.AsType[*client.Problem](err)
		if !is || lost.Code != client.SecretShownOnce {
			return err
		}
		if err := o.call(api.RevokeApiKey(wanted.Project, lost.ID), nil); err != nil {
			return fmt.Errorf("revoke the API key %s, whose secret was lost on its way: %w", lost.ID, err)
		}
	}
	return errors.New("every response was lost, and the API keys that they had are revoked")
}
