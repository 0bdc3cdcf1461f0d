package provider

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/exactjson"
)

// plannedPointers returns the keys of secrets_wo. Pointers are never secret.
func plannedPointers(configured, state values) attr.Value {
	secrets := configured["secrets_wo"].(types.Map)
	// With ignore_changes, OpenTofu passes the state in place of the configuration, and the state has no secrets_wo.
	version := configured["secrets_wo_version"]
	if secrets.IsNull() && !version.IsNull() && version.Equal(state["secrets_wo_version"]) {
		return state["secret_pointers"]
	}
	if secrets.IsUnknown() {
		return types.SetUnknown(types.StringType)
	}

	var pointers []attr.Value
	for pointer := range secrets.Elements() {
		pointers = append(pointers, types.StringValue(pointer))
	}
	return types.SetValueMust(types.StringType, pointers)
}

// extractSecrets moves the ciphertexts out of the content that was read.
func (c *config) extractSecrets(pointers []string) error {
	c.SecretPointers = append([]string{}, pointers...)
	if len(pointers) == 0 {
		return nil
	}
	document, err := exactjson.Parse(c.Content)
	if err != nil {
		return err
	}

	c.Ciphertexts = map[string]any{}
	for _, pointer := range pointers {
		if pointer == "" {
			c.Ciphertexts[pointer] = document
			document = nil
			continue
		}
		parent, name := exactjson.Locate(document, pointer)
		c.Ciphertexts[pointer] = parent[name]
		delete(parent, name)
	}

	c.Content, err = exactjson.Encode(document)
	return err
}

// ignoreForeignSecrets leaves out of the state what the provider has not written: those secrets, and the objects that
// exist only to hold them.
func (c *config) ignoreForeignSecrets(known config) error {
	// Without a version, the pointers in a state of 0.4.0 may be those of anybody's secrets.
	isForeign := func(pointer string) bool {
		return known.SecretsVersion == nil || !slices.Contains(known.SecretPointers, pointer)
	}
	c.SecretPointers = slices.DeleteFunc(c.SecretPointers, isForeign)
	if len(c.SecretPointers) > 0 {
		own := maps.Clone(c.Ciphertexts)
		maps.DeleteFunc(own, func(pointer string, _ any) bool { return isForeign(pointer) })
		c.SecretsDigest = new(digest(fmt.Sprintf("%q", own)))
	}

	foreign := c.foreignSecrets()
	if len(foreign) == 0 {
		return nil
	}
	document, err := exactjson.Parse(c.Content)
	if err != nil {
		return err
	}
	// After an import, no content is known.
	declared, _ := exactjson.Parse(known.Content)
	for _, pointer := range foreign {
		for pointer != "" && !hasPlace(declared, pointer) {
			pointer = exactjson.Parent(pointer)
			parent, name := exactjson.Locate(document, pointer)
			if object, is := parent[name].(api.Object); is && len(object) == 0 {
				delete(parent, name)
			}
		}
	}
	c.Content, err = exactjson.Encode(document)
	return err
}

// foreignSecrets returns the pointers of the secrets on the server that the provider has not written.
func (c config) foreignSecrets() []string {
	isOwn := func(pointer string) bool { return slices.Contains(c.SecretPointers, pointer) }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Ciphertexts)), isOwn)
}

// refuseLossOfSecrets is for a change that leaves no document.
func (c config) refuseLossOfSecrets() error {
	foreign := c.foreignSecrets()
	if len(foreign) == 0 {
		return nil
	}
	return fmt.Errorf("that would lose the secret %s, which the provider has not written. To give it up, run `%s`",
		strings.Join(foreign, " and "), c.command("delete"))
}

// keptSecrets returns the pointers of the current secrets that stay although secrets_wo lacks them.
func (c config) keptSecrets(current config) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(current.Ciphertexts)), func(pointer string) bool {
		_, isWritten := c.Secrets[pointer]
		isRemoved := slices.Contains(current.SecretPointers, pointer) && !slices.Contains(c.SecretPointers, pointer)
		return isWritten || isRemoved || c.Mode == "hide"
	})
}

// documentWithSecrets returns the document to write. While secrets_wo_version stays the same, it has the current
// ciphertexts, because an ephemeral value may differ in each run.
func (c config) documentWithSecrets(current config) (any, error) {
	kept := c.keptSecrets(current)
	if len(c.Secrets) == 0 && len(kept) == 0 {
		return json.RawMessage(c.Content), nil
	}
	if len(c.Secrets) > 0 && c.SecretsVersion == nil {
		return nil, errors.New("secrets_wo needs secrets_wo_version")
	}
	document, err := exactjson.Parse(c.Content)
	if err != nil {
		return nil, err
	}

	for pointer, value := range c.Secrets {
		parent, name := exactjson.Locate(document, pointer)
		_, isTaken := parent[name]
		switch {
		case parent == nil:
			return nil, fmt.Errorf("%q in secrets_wo must be a JSON Pointer, such as /password, into an object of content", pointer)
		case isTaken:
			return nil, fmt.Errorf("%s is in secrets_wo, so remove it from content", pointer)
		case slices.Contains(current.SecretPointers, pointer) && isSame(c.SecretsVersion, current.SecretsVersion):
			parent[name] = current.Ciphertexts[pointer]
		case value == nil:
			return nil, fmt.Errorf("%s must be written, but is null in secrets_wo", pointer)
		default:
			parent[name] = *value
		}
	}

	for _, pointer := range kept {
		parent, name := exactjson.MakePlace(document, pointer)
		_, isTaken := parent[name]
		switch {
		case pointer == "" && document == nil:
			document = current.Ciphertexts[pointer]
		case pointer == "" || isTaken:
			return nil, plainSecretError(pointer)
		case parent == nil:
			return nil, fmt.Errorf("content has no object for the secret %s, which the provider has not written. "+
				"To give the secret up, first remove it with `guardian edit`", pointer)
		default:
			parent[name] = current.Ciphertexts[pointer]
		}
	}
	return document, nil
}

// refusePlainSecrets fails if content has a value that the server seals, because of a schema, a base or an earlier version.
func refusePlainSecrets(wanted config, sealed []string) error {
	document, err := exactjson.Parse(wanted.Content)
	if err != nil {
		return err
	}

	for _, pointer := range sealed {
		if parent, name := exactjson.Locate(document, pointer); pointer == "" || parent[name] != nil {
			return plainSecretError(pointer)
		}
	}
	return nil
}

func plainSecretError(pointer string) error {
	return fmt.Errorf("%q is a secret on the server, but content has it, which plans and the state show. "+
		"Remove it from content, move it to secrets_wo, or unseal it with `guardian set --unseal`", pointer)
}

// warnOfSecrets names the secrets that a write removes, and those that outlast the removal of their object.
func warnOfSecrets(o *operation, current, wanted config) {
	kept := wanted.keptSecrets(current)
	before, _ := exactjson.Parse(current.Content)
	after, _ := exactjson.Parse(wanted.Content)

	for _, pointer := range slices.Sorted(maps.Keys(current.Ciphertexts)) {
		_, isWritten := wanted.Secrets[pointer]
		switch {
		case isWritten:
		case !slices.Contains(kept, pointer):
			o.warn("the apply removes the secret %s, which is not in secrets_wo", pointer)
		case hasPlace(before, pointer) && !hasPlace(after, pointer):
			o.warn("the secret %s stays, because the provider has not written it. To remove it, use `guardian edit`", pointer)
		}
	}
}

// hasPlace reports whether the document has the object that would hold this member.
func hasPlace(document any, pointer string) bool {
	parent, _ := exactjson.Locate(document, pointer)
	return parent != nil
}
