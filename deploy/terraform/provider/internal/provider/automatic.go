package provider

import (
	"fmt"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

// Under automatic policies, an apply waits for no guard. This file tells when that holds.

// recoverAutomatic asks the policies about a request that was first seen during its guard, when the server no longer
// says whether it is automatic. A credential that cannot read environments sees none, and so waits for the guard.
func (o *operation) recoverAutomatic(request *changeRequest) error {
	if !request.isGuarded() {
		return nil
	}

	for _, environment := range request.Impact.Environments {
		var policy policyBody
		err := o.call(api.GetPolicy(o.project, environment), &policy)
		if err != nil && !client.HasCode(err, client.PolicyNotFound, client.EnvironmentNotFound) {
			return err
		}
		if policy.hasMinPlan() {
			request.Impact.Automatic = policy.isAutomatic()
			if !policy.isAutomatic() {
				break
			}
		}
	}
	return nil
}

// noteSkippedBakes warns once for each project, because it is the usual case for configs that an apply has just created.
func (o *operation) noteSkippedBakes(request changeRequest) {
	if !request.Rollout.SkippedBakes {
		return
	}
	o.memory().untestedNote.Do(func() {
		o.diagnostics.AddWarning(
			fmt.Sprintf("Changes that no instance reads were applied to %s without bakes", o.project),
			fmt.Sprintf("Nothing has tested them. The first was change request %d.", request.ID))
	})
}
