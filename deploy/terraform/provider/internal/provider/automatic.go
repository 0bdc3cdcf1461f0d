package provider

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

// Under automatic policies, an apply waits for locks and for no guard. This file tells when that holds.

// replaceableError ends the wait for a stale request that the apply may propose again.
type replaceableError struct {
	request changeRequest
	link    string
}

func (e *replaceableError) Error() string {
	return fmt.Sprintf("%s\n  %s", e.request, e.link)
}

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

// awaitableLock returns the request whose rollout has caused a refusal, if that is automatic or has just ended. A write
// that takes no stages, such as that of a schema, has no other way to learn which policies are in force.
func (o *operation) awaitableLock(refusal error) *changeRequest {
	problem, is := errors.AsType[*client.Problem](refusal)
	if !is || problem.Code != client.RolloutInProgress {
		return nil
	}

	lock, err := o.readRequest(problem.ChangeRequest)
	if err != nil || lock.isRolling() && !lock.Impact.Automatic {
		return nil
	}
	return &lock
}

// outlast waits for the end of a rollout that locks the object.
func (o *operation) outlast(lock changeRequest, deadline time.Time) error {
	status := fmt.Sprintf("it waits for the rollout of change request %d", lock.ID)
	o.log("%s", status)
	stopped := func(cause string) error {
		return fmt.Errorf("%s. %s, and it was not changed.\n  %s", status, cause, o.client.Server()+lock.ConsolePath)
	}

	for pause := pollPauseMin; time.Now().Before(deadline); pause = min(2*pause, pollPauseMax) {
		if client.Sleep(o.ctx, min(pause, time.Until(deadline))) != nil {
			return stopped("The wait was interrupted")
		}
		current, err := o.readRequest(lock.ID)
		if err == nil && !current.isRolling() {
			return nil
		}
		if err != nil && !errors.Is(err, client.ErrUnavailable) {
			return fmt.Errorf("%s: %w", status, err)
		}
	}
	return stopped(fmt.Sprintf("The wait_timeout of %s is over", o.waitTimeout))
}

func (o *operation) readRequest(id int64) (changeRequest, error) {
	var request changeRequest
	err := o.call(api.GetChange(o.project, strconv.FormatInt(id, 10)).WithQuery("brief", "true"), &request)
	return request, err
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
