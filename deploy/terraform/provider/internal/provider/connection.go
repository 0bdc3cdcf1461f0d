package provider

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/provider/schema"

	"guardian.example/terraform-provider-guardian/internal/client"
)

// connectionSettings are the attributes of the provider block that take the place of a variable, with their meanings.
var connectionSettings = map[string]string{
	"server":     "The URLs of the nodes, separated by commas.",
	"token":      "An API key. Give it an ephemeral value, because a saved plan contains any other.",
	"token_file": "A file with an API key.",
	"trust_rule": "The trust rule with which a CI job exchanges its token.",
	"project":    "The project of the trust rule.",
	"ca_file":    "A file with the certificates to trust, in PEM.",
	"timeout":    "How long to try each request, such as `90s`.",
}

// credentialSettings exclude each other. One in the block hides the variables of all, which may be for another cluster.
var credentialSettings = []string{"token", "token_file", "trust_rule"}

func variableOf(setting string) string {
	return "GUARDIAN_" + strings.ToUpper(setting)
}

func connectionAttributes() map[string]schema.Attribute {
	attributes := map[string]schema.Attribute{}
	for name, meaning := range connectionSettings {
		attributes[name] = schema.StringAttribute{
			Optional: true, Sensitive: name == "token", Description: meaning + " Default: `" + variableOf(name) + "`.",
		}
	}
	return attributes
}

// connect builds the client from the provider block, with the variables as defaults.
func connect(block values, getenv func(string) string) (*client.Client, error) {
	// An unknown or empty value must not fall back to its variable, which may name another cluster.
	given := map[string]string{}
	var renamings []string
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(connectionSettings))) {
		switch value := block[name]; {
		case value.IsNull():
		case value.IsUnknown():
			return nil, fmt.Errorf("%s must be known during the plan. Apply what it depends on first, with -target", name)
		case strings.TrimSpace(textOf(value)) == "":
			return nil, fmt.Errorf("%s is empty. To use %s, leave it out, or set it to null", name, variableOf(name))
		default:
			given[variableOf(name)] = textOf(value)
			renamings = append(renamings, variableOf(name), name)
		}
	}

	isLeftOut := func(name string) bool { return block[name].IsNull() }
	credentials := slices.DeleteFunc(slices.Clone(credentialSettings), isLeftOut)
	if len(credentials) > 1 {
		return nil, fmt.Errorf("set only one of %s", strings.Join(credentials, " and "))
	}
	for _, name := range credentialSettings {
		if len(credentials) > 0 && isLeftOut(name) {
			given[variableOf(name)] = ""
		}
	}

	connection, err := client.FromVariables(func(variable string) string {
		if value, isGiven := given[variable]; isGiven {
			return value
		}
		return getenv(variable)
	})
	if err != nil {
		// The client knows each setting by its variable.
		return nil, errors.New(strings.NewReplacer(renamings...).Replace(err.Error()))
	}
	return connection, nil
}
