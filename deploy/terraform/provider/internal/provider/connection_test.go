package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/types"
)

func TestABadSettingNeverFallsBackToItsVariable(t *testing.T) {
	variables := map[string]string{"GUARDIAN_SERVER": "http://localhost", "GUARDIAN_TOKEN": "key"}
	check := func(block values, phrase string) {
		t.Helper()
		for name := range connectionSettings {
			if block[name] == nil {
				block[name] = types.StringNull()
			}
		}
		_, err := connect(block, func(name string) string { return variables[name] })
		if !strings.Contains(fmt.Sprint(err), phrase) {
			t.Errorf("expected %q, but got %v", phrase, err)
		}
	}

	check(values{"server": types.StringUnknown()}, "server must be known")
	check(values{"token": types.StringValue(" ")}, "token is empty")
	check(values{"server": types.StringValue("localhost")}, "set server to the http or https URLs")
	check(values{"token_file": types.StringValue(t.TempDir() + "/missing")}, "token_file: open")
	check(values{"trust_rule": types.StringValue("ci")}, "trust_rule with GUARDIAN_PROJECT")
	check(values{"token": types.StringValue("key"), "trust_rule": types.StringValue("ci")}, "only one of token and trust_rule")
}
