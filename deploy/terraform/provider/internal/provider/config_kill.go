package provider

import (
	"cmp"
	"fmt"
	"strings"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
	"guardian.example/terraform-provider-guardian/internal/exactjson"
)

// A killed flag has the rule {"if": ["killed", VARIANT, RULE]}. The provider ends only a kill that its content had.

// withoutKill returns the content with the rule that its kill wraps, and whether it has a kill.
func withoutKill(content string) (string, bool) {
	document, _ := exactjson.Parse(content)
	flag, _ := document.(api.Object)
	rule, _ := flag["targeting"].(api.Object)
	operands, _ := rule["if"].([]any)
	if len(operands) != 3 || operands[0] != "killed" && operands[0] != "killed, rule inherited" {
		return content, false
	}

	flag["targeting"] = operands[2]
	if operands[2] == nil || operands[0] != "killed" {
		delete(flag, "targeting")
	}
	// A parsed value can always be encoded.
	content, _ = exactjson.Encode(document)
	return content, true
}

func (c config) hasKill() bool {
	_, has := withoutKill(c.Content)
	return has
}

// ignoreForeignKill gives a flag that somebody else has killed the known content, so that no plan reverts the kill. A
// kill may also change the state and the variants, so other drift shows only after its end.
func (c *config) ignoreForeignKill(o *operation, known config) (err error) {
	unkilled, isKilled := withoutKill(c.Content)
	if !isKilled || known.hasKill() {
		return nil
	}
	if c.HasForeignKill, err = c.isFlag(o); c.HasForeignKill {
		// After an import, no content is known.
		c.Content = cmp.Or(known.Content, unkilled)
	}
	return err
}

// refuseEndOfKill also heeds the response to a dry run, because only the server sees a kill in another layer. That dry
// run names no version, so the server may say that it has kept the kill. The write names one, and would end it.
func refuseEndOfKill(wanted, current config, tried client.Response) error {
	codes := strings.Join(tried.Header.Values("Guardian-Warning-Codes"), ",")
	endsKill := current.HasForeignKill || strings.Contains(codes, "kill_ended") || strings.Contains(codes, "kept")
	if !endsKill || wanted.hasKill() || current.hasKill() {
		return nil
	}
	return fmt.Errorf("the flag is killed, and this write would end that. First run `%s`, or put the kill into content",
		wanted.command("flag on"))
}

// missedByKill is the error to report after a write that kills a flag, if an inheriting environment overrides that
// flag. The write is made first, because nothing may hold up a kill.
func missedByKill(o *operation, wanted, current config, body api.Object) error {
	if !wanted.hasKill() || current.Version == 0 || current.hasKill() || current.HasForeignKill {
		return nil
	}
	// The write itself reports a refusal.
	tried, _ := o.sendDryRun(api.Transact(wanted.Project).WithBody(transaction(wanted.put(body, current.Version))), nil)
	if !strings.Contains(strings.Join(tried.Header.Values("Guardian-Warning-Codes"), ","), "change_missed") {
		return nil
	}
	return fmt.Errorf("the flag is killed in %s, but not everywhere: %s",
		wanted.Environment, strings.Join(tried.Header.Values("Guardian-Warning"), "; "))
}
