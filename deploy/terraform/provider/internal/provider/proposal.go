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

// change makes a write that a policy may cover: directly if it can, and else through a change request, which it awaits.
// Only the response to a direct write is decoded into result.
func (o *operation) change(write api.Request, result any) error {
	deadline := o.deadline()
	for {
		err := o.attempt(write, result, deadline)
		if lock := o.awaitableLock(err); lock != nil {
			if err := o.outlast(*lock, deadline); err != nil {
				return err
			}
			continue
		}

		// A request goes stale when the rollout for which it waits is applied. The precondition of the write still holds.
		stale, isStale := errors.AsType[*replaceableError](err)
		if !isStale || !time.Now().Before(deadline) {
			return err
		}
		if err := o.withdraw(stale.request, "stale, so the apply proposes it again"); err != nil {
			return err
		}
	}
}

func (o *operation) deadline() time.Time {
	return time.Now().Add(o.waitTimeout)
}

func (o *operation) attempt(write api.Request, result any, deadline time.Time) error {
	open, err := o.findOpenRequest(true)
	if err != nil {
		return err
	}
	if open != nil {
		return o.await(*open, deadline)
	}

	var written struct {
		Revision int64 `json:"revision"`
	}
	response, err := o.send(write.WithQuery("message", o.intent.verb+" "+o.subject), &written)
	if client.HasCode(err, client.ApprovalRequired, client.Frozen, client.Forbidden) {
		return o.propose(write, err, deadline)
	}
	o.outcome = outcome{revision: written.Revision}
	if err != nil || result == nil {
		return err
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
			// The write waits for this lock, or is a kill that aborts the rollout.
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

func (o *operation) propose(write api.Request, refusal error, deadline time.Time) error {
	earlier, err := o.earlierRequests()
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(earlier, o.concerns); i >= 0 {
		if last := earlier[i]; last.Message == o.markedMessage() && !last.isPending() && !last.hasSucceeded() {
			o.warn("proposing the same again, although %s", last)
		}
	}

	var request changeRequest
	response, err := o.send(write.WithQuery("propose", "true").WithQuery("message", o.markedMessage()), &request)
	if client.HasCode(err, client.Forbidden) {
		return fmt.Errorf("%w\nIt cannot be proposed either: %w", refusal, err)
	}
	// A write that changes nothing opens no request.
	if err != nil || response.Status != http.StatusAccepted {
		return err
	}
	return o.await(request, deadline)
}

// await applies the request once it is ready, and follows it until it has succeeded. It outlasts outages.
func (o *operation) await(request changeRequest, deadline time.Time) error {
	if err := o.recoverAutomatic(&request); err != nil {
		return err
	}

	link := o.client.Server() + request.ConsolePath
	pending := func(cause string) error {
		return fmt.Errorf("%s. %s, and the next apply continues with this request.\n  %s", request, cause, link)
	}
	o.log("waiting for change request %d: %s", request.ID, link)

	logged := ""
	for pause := pollPauseMin; ; pause = min(2*pause, pollPauseMax) {
		err := o.advance(&request)
		isOverdue := !time.Now().Before(deadline)
		switch {
		case request.hasSucceeded():
			o.outcome = outcome{request: request.ID, revision: request.AppliedRevision}
			o.noteSkippedBakes(request)
			return nil
		case request.isReplaceable():
			return &replaceableError{request: request, link: link}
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

// advance reads the request again, and applies it if it is ready.
func (o *operation) advance(request *changeRequest) error {
	replace := func(call api.Request) error {
		var next changeRequest
		err := o.call(call, &next)
		if err != nil {
			return err
		}
		if next.isGuarded() {
			next.Impact.Automatic = request.Impact.Automatic
		}
		*request = next
		return nil
	}

	err := replace(api.GetChange(o.project, request.number()).WithQuery("brief", "true"))
	if err != nil || !request.isOpen() || !request.Ready || request.Stale {
		return err
	}

	err = replace(api.ApplyChange(o.project, request.number()))
	if problem, is := errors.AsType[*client.Problem](err); is && problem.Limit == "rollouts" && request.Impact.Automatic {
		request.rolloutsMax = problem.Max
		return nil
	}
	// Something has changed since the read, or holds the request. The next read says what.
	if client.HasCode(err, client.ChangeStale, client.ChangeClosed, client.RolloutState, client.RolloutInProgress,
		client.ApprovalRequired, client.Frozen) {
		return nil
	}
	return err
}
