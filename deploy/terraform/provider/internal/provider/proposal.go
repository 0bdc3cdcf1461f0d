package provider

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

const (
	pollPauseMin = 100 * time.Millisecond
	pollPauseMax = 2 * time.Second
)

// outcome says how a write took effect.
type outcome struct {
	// request is 0 for a direct write.
	request int64
	// revision is 0 if the response has none.
	revision int64
}

// change makes a write that a policy may cover. The server makes it directly, or as a change request that starts by
// itself, which change then follows. Only the response to a direct write is decoded into result.
func (o *operation) change(write api.Request, result any) error {
	open, err := o.findOpenRequest(true)
	if err != nil {
		return err
	}
	if open != nil {
		return o.await(*open)
	}

	write = allowing(write, o.allowed)
	response, err := o.send(write.WithQuery("apply", "when_ready").WithQuery("message", o.markedMessage()), nil)
	if err != nil {
		return err
	}
	if response.Status == http.StatusAccepted {
		var request changeRequest
		if err := json.Unmarshal(response.Body, &request); err != nil {
			return fmt.Errorf("the change request in the response is invalid: %w", err)
		}
		o.warnOfRepetition(request)
		return o.await(request)
	}

	o.outcome = outcome{}
	if response.Status == http.StatusNoContent {
		return nil
	}
	var written struct {
		Revision int64 `json:"revision"`
	}
	if err := json.Unmarshal(response.Body, &written); err != nil {
		return fmt.Errorf("the response to the write is invalid: %w", err)
	}
	o.outcome.revision = written.Revision
	if result == nil {
		return nil
	}
	return json.Unmarshal(response.Body, result)
}

// findOpenRequest returns the own request with this intent, if there is one, and withdraws those that it supersedes.
func (o *operation) findOpenRequest(willWrite bool) (*changeRequest, error) {
	requests, err := o.markedRequests(api.ListChanges(o.project).WithQuery("state", "open"))
	if err != nil {
		return nil, err
	}

	var found *changeRequest
	for _, request := range requests {
		if !o.concerns(request) {
			continue
		}
		isOwn, err := o.isAuthor(request)
		switch {
		case err != nil:
			return nil, err
		case !isOwn:
			o.warn("change request %d stays open, because its author is %s", request.ID, request.CreatedBy)
		case request.Message == o.markedMessage() && !request.Stale:
			found = &request
		case request.isRolling() && request.Impact.Automatic && willWrite:
			// The write is queued behind it, or is a kill that aborts the rollout.
		case request.isRolling():
			return nil, fmt.Errorf("change request %d is rolling out other content; wait for its end, or abort it", request.ID)
		default:
			if err := o.withdraw(request, "superseded by a later apply"); err != nil {
				return nil, err
			}
			o.warn("withdrew change request %d, which was stale or had other content", request.ID)
		}
	}
	return found, nil
}

func (o *operation) withdraw(request changeRequest, reason string) error {
	if err := o.call(api.WithdrawChange(o.project, request.number()).WithQuery("message", reason), nil); err != nil {
		return fmt.Errorf("cannot withdraw change request %d: %w", request.ID, err)
	}
	return nil
}

// warnOfRepetition warns if the previous request for the resource had the same intent, and has failed.
func (o *operation) warnOfRepetition(request changeRequest) {
	// Without the list, only a warning is lost.
	earlier, _ := o.earlierRequests()
	i := slices.IndexFunc(earlier, func(other changeRequest) bool { return other.ID < request.ID && o.concerns(other) })
	if i < 0 {
		return
	}
	if last := earlier[i]; last.Message == o.markedMessage() && !last.isPending() && !last.hasSucceeded() {
		o.warn("proposing the same again, although %s", last)
	}
}

// warnOfRestart warns if a request that has succeeded is still untested. If other instances use the change at once, its
// guard watches them first, and waits afterwards.
func (o *operation) warnOfRestart(request changeRequest, link string) {
	if request.awaitsRestart() || request.isGuarded() && len(request.Rollout.AtStart) > 0 {
		o.warn("change request %d is applied, but only a restart tests it, because processes read the value at their start. "+
			"Its guard undoes it if the first one that starts with it fails: %s", request.ID, link)
	}
}

// await follows the request until it has succeeded. It outlasts outages.
func (o *operation) await(request changeRequest) error {
	deadline := time.Now().Add(o.waitTimeout)
	if err := o.recoverAutomatic(&request); err != nil {
		return err
	}

	link := o.client.Server() + request.ConsolePath
	pending := func(cause string) error {
		return fmt.Errorf("%s. %s. The request goes on by itself, and the next apply continues with it.\n  %s", request, cause, link)
	}
	o.log("waiting for change request %d: %s", request.ID, link)

	logged := ""
	for pause := pollPauseMin; ; pause = min(2*pause, pollPauseMax) {
		err := o.update(&request)
		isOverdue := !time.Now().Before(deadline)
		switch {
		case request.hasSucceeded():
			o.outcome = outcome{request: request.ID, revision: request.AppliedRevision}
			o.noteSkippedBakes(request)
			o.warnOfRestart(request, link)
			return nil
		case !request.isPending():
			return fmt.Errorf("%s\n  %s", request, link)
		case o.ctx.Err() != nil:
			return pending("The wait was interrupted")
		case err != nil && (isOverdue || !errors.Is(err, client.ErrUnavailable)):
			return fmt.Errorf("change request %d: %w\n  %s", request.ID, err, link)
		case isOverdue:
			return pending(fmt.Sprintf("The wait_timeout of %s is over", o.waitTimeout))
		}

		if status := request.String(); request.isOpen() && status != logged {
			logged = status
			o.log("%s", status)
		}
		if client.Sleep(o.ctx, min(pause, time.Until(deadline))) != nil {
			return pending("The wait was interrupted")
		}
	}
}

// update reads the request again. One that a provider before 0.6.0 has left open must be told to start by itself.
func (o *operation) update(request *changeRequest) error {
	call := api.GetChange(o.project, request.number()).WithQuery("brief", "true")
	if request.isOpen() && !request.Stale && !request.StartsByItself {
		call = api.ApplyChange(o.project, request.number()).WithQuery("apply", "when_ready")
	}

	var next changeRequest
	err := o.call(call, &next)
	if client.HasCode(err, client.ChangeStale, client.ChangeClosed, client.RolloutState, client.RolloutInProgress) {
		// It has started or ended since it was listed.
		err = o.call(api.GetChange(o.project, request.number()).WithQuery("brief", "true"), &next)
	}
	if err != nil {
		return err
	}
	if next.isGuarded() {
		next.Impact.Automatic = request.Impact.Automatic
	}
	*request = next
	return nil
}
