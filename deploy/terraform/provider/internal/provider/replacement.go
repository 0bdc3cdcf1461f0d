package provider

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"guardian.example/terraform-provider-guardian/internal/client"
)

// planReplacement checks both halves of a replacement. OpenTofu then plans the creation again, but drops its warnings.
func (l *lifecycle[M]) planReplacement(old *operation, config, plan, state values) error {
	prior := l.model(old.ctx, state)
	if l.checkReplacement != nil {
		if err := l.checkReplacement(old, prior); err != nil {
			return err
		}
	}
	if l.checkRemoval != nil {
		l.checkRemoval(old, prior)
	}

	successor := l.begin(old.ctx, plan, old.diagnostics)
	successor.isSuccessor = true
	successor.isRemovable = old.isRemovable
	if err := l.checkSuccessor(successor, config, plan, state); err != nil {
		return fmt.Errorf("the new one cannot be created, so nothing is deleted: %w", err)
	}
	return nil
}

// checkSuccessor tries the creation. For the values that only the apply knows, it tries the present ones.
func (l *lifecycle[M]) checkSuccessor(o *operation, config, plan, state values) error {
	var unknown []string
	tried := maps.Clone(plan)
	for _, name := range slices.Sorted(maps.Keys(config)) {
		if !isFullyKnown(o.ctx, config[name]) {
			unknown = append(unknown, name)
			tried[name] = state[name]
		}
	}
	if len(unknown) > 0 {
		o.warnOfUncheckedSuccessor("only the apply knows " + strings.Join(unknown, ", "))
	}
	if !l.isNamed(plan) {
		return nil
	}

	wanted := l.wanted(o.ctx, tried, config)
	isNamedByServer := slices.ContainsFunc(l.identity, func(name string) bool { return l.attributes[name].isReadOnly() })
	if !isNamedByServer && l.importID(plan) != l.importID(state) {
		if isWritten, err := l.requireFreeName(o, plan, wanted); isWritten || err != nil {
			return err
		}
	}

	err := l.check(o, plannedChange[M]{wanted: wanted, isNew: true, isKnown: true, replaced: new(l.model(o.ctx, state))})
	if len(unknown) > 0 && !l.isAboutKnownValue(err, unknown) {
		return nil
	}
	return err
}

// requireFreeName refuses the name of another object. It reports whether the request of an earlier apply has already
// written the new one.
func (l *lifecycle[M]) requireFreeName(o *operation, plan values, wanted M) (bool, error) {
	current, err := l.read(o, wanted)
	if l.isGone(err) {
		return false, nil
	}
	if err != nil {
		return false, o.judgeCheck(err)
	}

	if l.revision != nil {
		requests, err := o.earlierRequests()
		if err != nil {
			return false, err
		}
		o.intent = intent{verb: "Create", fingerprint: l.fingerprint(plan)}
		if slices.ContainsFunc(requests, func(request changeRequest) bool {
			return request.Message == o.markedMessage() && request.AppliedRevision == l.revision(current)
		}) {
			return true, nil
		}
	}
	return false, fmt.Errorf("%s already exists. Import it, or delete it in an earlier apply. "+
		"If only the addresses of the resources have changed, add `moved` blocks", o.subject)
}

// isAboutKnownValue reports whether a refusal holds whatever the unknown attributes turn out to be.
func (l *lifecycle[M]) isAboutKnownValue(err error, unknown []string) bool {
	problem, is := errors.AsType[*client.Problem](err)
	if !is {
		return false
	}
	name, _, _ := strings.Cut(problem.Field, "[")
	_, isAttribute := l.attributes[name]
	return isAttribute && !slices.Contains(unknown, name) || isMissingPart(err)
}

// judgeSuccessor is stricter than the check of another change, because a failed creation would leave neither object.
func (o *operation) judgeSuccessor(err error) error {
	switch {
	case client.HasCode(err, client.ProjectNotFound) && o.claims.has(projectType, o.project):
		o.warnOfUncheckedSuccessor("its project does not exist yet")
	case client.HasCode(err, client.Forbidden) && !o.isRemovable:
		// The plan may have a weaker credential than the apply.
		o.warnOfUncheckedSuccessor(err.Error())
	case client.HasCode(err, client.QuotaExceeded):
		o.warn("the new one fits only if the deletion makes room for it: %v", err)
	case isMissingPart(err):
		return fmt.Errorf("%w\nIf this apply creates it, refer to its resource, or name that in depends_on", err)
	default:
		return err
	}
	return nil
}

// isMissingPart reports whether the refusal says that something to which the object refers does not exist.
func isMissingPart(err error) bool {
	return client.HasCode(err, client.ProjectNotFound, client.EnvironmentNotFound, client.UnknownSchema, client.RoleNotFound)
}

func (o *operation) warnOfUncheckedSuccessor(reason string) {
	o.warn("the old one may be deleted before the new one is fully checked: %s", reason)
}

// warnOfDeletingFirst always warns, because OpenTofu does not tell a provider the order of a replacement.
func warnOfDeletingFirst[M any](consequence string) func(*operation, M) error {
	return func(o *operation, _ M) error {
		o.warn("unless it has create_before_destroy, it is deleted first, and %s", consequence)
		return nil
	}
}
