package provider

import (
	"fmt"
	"slices"
	"strings"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

// markerStart begins the marker in the message of a write, and so of its change request, as in
// "Update guardian_config shop/prod/db [terraform:FINGERPRINT]". Later releases must find these messages too.
const markerStart = " [terraform:"

// intent is what an apply wants to do to its subject.
type intent struct {
	verb        string
	fingerprint string
}

func (o *operation) markedMessage() string {
	return o.intent.verb + " " + o.subject + markerStart + o.intent.fingerprint + "]"
}

// concerns reports whether the request is for this resource, with any intent.
func (o *operation) concerns(request changeRequest) bool {
	return strings.Contains(request.Message, " "+o.subject+markerStart)
}

// listRequests returns the requests of the project that have a marker, the newest first.
func (o *operation) listRequests() ([]changeRequest, error) {
	return o.markedRequests(api.ListChanges(o.project))
}

// earlierRequests is listRequests, read only once for all resources of the project.
func (o *operation) earlierRequests() ([]changeRequest, error) {
	return o.memory().requests.get(o.listRequests)
}

func (o *operation) markedRequests(list api.Request) ([]changeRequest, error) {
	requests, err := client.List[changeRequest](o.ctx, o.client, list)
	isUnmarked := func(request changeRequest) bool { return !strings.Contains(request.Message, markerStart) }
	return slices.DeleteFunc(requests, isUnmarked), err
}

// isAuthor reports whether the request was made with this API key or trust rule, or by this user.
func (o *operation) isAuthor(request changeRequest) (bool, error) {
	actor, err := o.actor.get(func() (string, error) {
		var caller struct {
			APIKey struct{ ID string } `json:"api_key"`
			User   struct{ ID string } `json:"user"`
		}
		err := o.call(api.Me(), &caller)
		if caller.User.ID != "" {
			return "user:" + caller.User.ID, err
		}
		return "api-key:" + caller.APIKey.ID, err
	})
	return actor == request.CreatedBy, err
}

// resume awaits the newest own request that has this intent and fits, and reports whether there is one.
func (o *operation) resume(list func() ([]changeRequest, error), fits func(changeRequest) bool) (bool, error) {
	requests, err := list()
	if err != nil {
		return false, err
	}

	for _, request := range requests {
		if request.Message != o.markedMessage() || !fits(request) {
			continue
		}
		isOwn, err := o.isAuthor(request)
		if err != nil {
			return false, err
		}
		if isOwn {
			return true, o.await(request)
		}
	}
	return false, nil
}

// awaitGuard is for an object that is already as wanted, so the author of the request does not matter.
func (o *operation) awaitGuard(fits func(changeRequest) bool) error {
	requests, err := o.listRequests()
	for _, request := range requests {
		if o.concerns(request) && fits(request) {
			return o.await(request)
		}
	}
	return err
}

// remindOfOpenRequests warns once for each project. No apply would meet a request whose resource was reverted or removed.
func (o *operation) remindOfOpenRequests() {
	o.memory().reminder.Do(func() {
		requests, err := o.earlierRequests()
		if err != nil {
			o.warn("cannot look for open change requests: %v", err)
		}

		for _, request := range requests {
			if !request.isPending() || request.isGuarded() {
				continue
			}
			command := "change withdraw"
			if request.isRolling() {
				command = "change undo"
			}
			o.diagnostics.AddWarning(
				fmt.Sprintf("Change request %d of %s was pending at the time of the plan", request.ID, o.project),
				fmt.Sprintf("An earlier apply has proposed %q. If that is no longer wanted, run:\n  guardian %s %d --project %s",
					request.Message, command, request.ID, o.project))
		}
	})
}
