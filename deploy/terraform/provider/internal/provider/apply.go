package provider

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
)

var errChangedSincePlan = errors.New("it has changed since the plan, so plan again")

// Create saves no state after an error, because OpenTofu would destroy the object as tainted.
func (l *lifecycle[M]) Create(ctx context.Context, request resource.CreateRequest, response *resource.CreateResponse) {
	plan := valuesOf(ctx, request.Plan)
	o := l.begin(ctx, plan, &response.Diagnostics)
	o.intent = intent{verb: "Create", fingerprint: l.fingerprint(plan)}

	wanted := l.wanted(ctx, plan, valuesOf(ctx, request.Config))
	err := l.createOrResume(o, plan, &wanted)
	if err == nil {
		err = l.save(o, plan, wanted, &response.State)
	}
	o.report("create", err)
}

// Update keeps the prior state after an error.
func (l *lifecycle[M]) Update(ctx context.Context, request resource.UpdateRequest, response *resource.UpdateResponse) {
	plan := valuesOf(ctx, request.Plan)
	o := l.begin(ctx, plan, &response.Diagnostics)
	o.intent = intent{verb: "Update", fingerprint: l.fingerprint(plan)}

	wanted := l.wanted(ctx, plan, valuesOf(ctx, request.Config))
	err := l.updateOrResume(o, plan, valuesOf(ctx, request.State), wanted)
	if err == nil {
		err = l.save(o, plan, wanted, &response.State)
	}
	o.report("update", err)
}

func (l *lifecycle[M]) Delete(ctx context.Context, request resource.DeleteRequest, response *resource.DeleteResponse) {
	state := valuesOf(ctx, request.State)
	o := l.begin(ctx, state, &response.Diagnostics)
	o.intent = intent{verb: "Delete", fingerprint: l.fingerprint(state)}

	if err := l.deleteOrResume(o, state); !l.isGone(err) {
		o.report("delete", err)
	}
}

func (l *lifecycle[M]) createOrResume(o *operation, plan values, wanted *M) error {
	if !l.isNamed(plan) {
		return l.create(o, wanted)
	}

	current, err := l.read(o, *wanted)
	if l.isGone(err) {
		return l.create(o, wanted)
	}
	if err != nil {
		return err
	}

	isLastWrite := func(request changeRequest) bool { return request.AppliedRevision == l.revision(current) }
	if isResumed, err := l.resume(o, o.listRequests, isLastWrite); isResumed || err != nil {
		return err
	}
	return fmt.Errorf("it already exists. To manage it, import it:\n  tofu import ADDRESS %s", l.importID(plan))
}

func (l *lifecycle[M]) updateOrResume(o *operation, plan, state values, wanted M) error {
	prior := l.model(o.ctx, state)
	current, err := l.read(o, prior)
	if l.isGone(err) && l.isCollateral != nil && l.isCollateral(o, prior) {
		return l.create(o, &wanted)
	}
	if err != nil {
		return err
	}

	conflict := l.requireUnchanged(o, state, current)
	isAsWanted := l.revision != nil && conflict == nil && len(l.differences(plan, state)) == 0
	if isAsWanted {
		// The resource may have been reverted since an earlier apply, whose request must then not take effect.
		if _, err := o.findOpenRequest(false); err != nil {
			return err
		}
	}

	list := o.earlierRequests
	if conflict != nil {
		list = o.listRequests
	}
	// An earlier request that was merged with the change of somebody else has not made the plan, so it needs a successor.
	isResult := func(request changeRequest) bool {
		if request.AppliedRevision != l.revision(current) {
			return false
		}
		result, err := l.read(o, wanted)
		return err != nil || len(l.differences(plan, l.values(o.ctx, result))) == 0
	}
	if isResumed, err := l.resume(o, list, isResult); isResumed || err != nil {
		return err
	}

	if conflict != nil || l.update == nil {
		return conflict
	}
	if isAsWanted {
		return o.awaitGuard(func(request changeRequest) bool { return request.AppliedRevision == l.revision(current) })
	}
	return l.update(o, transition[M]{prior: prior, current: current, wanted: wanted})
}

// deleteOrResume succeeds with nil, or with the server's word that the object is gone.
func (l *lifecycle[M]) deleteOrResume(o *operation, state values) error {
	prior := l.model(o.ctx, state)
	current, err := l.read(o, prior)
	if l.isGone(err) && l.revision != nil {
		return o.awaitGuard(changeRequest.isGuarded)
	}
	if err != nil {
		return err
	}
	if err := l.requireUnchanged(o, state, current); err != nil {
		return err
	}

	err = l.remove(o, prior)
	if !l.isGone(err) && (err != nil || o.outcome.request == 0) {
		return err
	}

	// Neither an applied request nor a missing part proves that the object itself is gone.
	if _, readErr := l.read(o, prior); readErr != nil {
		return readErr
	}
	if err != nil {
		return fmt.Errorf("%w: %v", errChangedSincePlan, err)
	}
	return fmt.Errorf("change request %d was applied, but the object still exists", o.outcome.request)
}

// resume continues with the request of an earlier apply, if that fits. An object without a revision has no requests.
func (l *lifecycle[M]) resume(o *operation, list func() ([]changeRequest, error), fits func(changeRequest) bool) (bool, error) {
	if l.revision == nil {
		return false, nil
	}
	return o.resume(list, fits)
}

func (l *lifecycle[M]) requireUnchanged(o *operation, state values, current M) error {
	if names := l.differences(state, l.values(o.ctx, current)); len(names) > 0 {
		return fmt.Errorf("%w (%s)", errChangedSincePlan, strings.Join(names, ", "))
	}
	return nil
}

// save sets the state after a write. Anyone can copy a marker, so a request counts only if its result is the plan.
func (l *lifecycle[M]) save(o *operation, plan values, written M, state *tfsdk.State) error {
	if l.revision != nil {
		current, err := l.readBack(o, plan, written)
		switch {
		case err == nil:
			written = current
		case o.outcome.request != 0:
			return fmt.Errorf("change request %d was applied, but %w", o.outcome.request, err)
		default:
			// The object exists, so the state must have it. The next refresh corrects its version.
			o.warn("it was written, but %v", err)
		}
	}

	o.diagnostics.Append(state.Set(o.ctx, l.completed(o.ctx, plan, written))...)
	return nil
}

func (l *lifecycle[M]) readBack(o *operation, plan values, written M) (M, error) {
	current, err := l.read(o, written)
	if err != nil {
		return current, fmt.Errorf("the result cannot be read: %w", err)
	}
	if names := l.differences(plan, l.values(o.ctx, current)); len(names) > 0 {
		return current, fmt.Errorf("the server differs from the plan in %s", strings.Join(names, ", "))
	}
	isRewritten := l.isRewritten != nil && l.isRewritten(current)
	if !isRewritten && o.outcome.revision != 0 && l.revision(current) > o.outcome.revision {
		return current, errors.New("another change has followed")
	}
	return current, nil
}
