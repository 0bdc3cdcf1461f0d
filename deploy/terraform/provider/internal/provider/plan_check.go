package provider

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

// step is a planned change, as a step of the operation check_plan.
type step struct {
	// body is nil if the change has values that only the apply knows.
	body api.Object
	// key is set for a config, which matters only to the other layers of that key, and to the flags that use it.
	key string
	// environment is that of a config.
	environment string
	// segments are the keys of the segments that a flag uses.
	segments []string
	// newSchema is set for a schema that does not exist yet, which matters only to the steps that name it.
	newSchema string
	// references is a text that has the names of all schemas that the step uses.
	references string
	// allowed are the hazards that its resource allows.
	allowed []string
}

// plannedSteps are the changes that this plan has for a project so far. OpenTofu plans a resource after those that it
// depends on, so the server can check a document against a schema or a base that does not exist yet.
type plannedSteps struct {
	mutex sync.Mutex
	steps []step
}

func (p *plannedSteps) add(planned step) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.steps = append(p.steps, planned)
}

// writesTo reports whether a step writes a config in the environment.
func (p *plannedSteps) writesTo(environment string) bool {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return slices.ContainsFunc(p.steps, func(planned step) bool { return planned.environment == environment })
}

// leadingTo returns the steps that can affect the last one, followed by it, or nil if one of them is not known. It
// also returns the hazards that the earlier ones allow.
func (p *plannedSteps) leadingTo(last step) (bodies []api.Object, allowed []string) {
	p.mutex.Lock()
	defer p.mutex.Unlock()

	bodies = []api.Object{last.body}
	references := last.references
	keys := append([]string{"", last.key}, last.segments...)
	for _, earlier := range slices.Backward(p.steps) {
		if slices.Contains(keys, earlier.key) && strings.Contains(references, earlier.newSchema) {
			bodies = append(bodies, earlier.body)
			references += " " + earlier.references
			keys = append(keys, earlier.segments...)
			allowed = append(allowed, earlier.allowed...)
		}
	}

	if slices.ContainsFunc(bodies, func(body api.Object) bool { return body == nil }) {
		return nil, nil
	}
	slices.Reverse(bodies)
	return bodies, allowed
}

// remember keeps a step for the checks that follow. That of a successor is kept when OpenTofu plans its creation.
func (o *operation) remember(planned step) {
	if !o.isSuccessor {
		planned.allowed = o.allowed
		o.memory().steps.add(planned)
	}
}

// checkStep has the server try a change after those that lead to it.
func (o *operation) checkStep(last step) error {
	steps, allowed := o.memory().steps.leadingTo(last)
	if steps == nil {
		if o.isSuccessor {
			o.warnOfUncheckedSuccessor("only the apply knows a schema, an environment or a config that it depends on")
		}
		return nil
	}

	var checked struct {
		Schemas  []schemaWarnings `json:"schemas"`
		Warnings []struct {
			Key     string `json:"key"`
			Message string `json:"message"`
		} `json:"warning_details"`
	}
	// A check allows a hazard for all of its steps. The apply then allows only those of each resource.
	check := *o
	check.allowed = append(allowed, o.allowed...)
	err := check.dryRun(api.CheckPlan(o.project).WithBody(api.Object{"steps": steps}), &checked)
	if problem, is := errors.AsType[*client.Problem](err); is && problem.Code != client.Forbidden {
		// An earlier step reports its own refusal. During the apply, it has been made already.
		if strings.HasPrefix(problem.Pointer, "/steps/") && problem.Pointer != fmt.Sprint("/steps/", len(steps)-1) {
			return nil
		}
	}

	for _, warning := range checked.Warnings {
		if warning.Key == last.key {
			o.warn("%s", warning.Message)
		}
	}
	if last.key == "" && len(checked.Schemas) > 0 {
		checked.Schemas[len(checked.Schemas)-1].report(o)
	}
	return o.judgeCheck(err)
}

// checkWrite has the server try a write that is no step. It needs the environments, which this plan may still create.
func (o *operation) checkWrite(write api.Request, environments ...string) error {
	err := o.preview(write)
	if client.HasCode(err, client.EnvironmentNotFound, client.UnknownBase) {
		err = o.findEnvironments(environments)
	}
	return o.judgeWrite(err)
}

// findEnvironments fails for an environment that is neither on the server nor in this plan.
func (o *operation) findEnvironments(names []string) error {
	for _, name := range names {
		if o.claims.has(environmentType, o.project+"/"+name) {
			continue
		}
		if err := o.call(api.GetEnvironment(o.project, name), nil); err != nil {
			return err
		}
	}
	return nil
}

// warnOfMissingEnvironments is for a scope, in which the server accepts any name.
func (o *operation) warnOfMissingEnvironments(names []string) {
	if err := o.findEnvironments(names); client.HasCode(err, client.EnvironmentNotFound) {
		o.warn("a name in environments gives no access: %v", err)
	}
}

// checkDeletion only warns, because OpenTofu plans deletions in no order, and another one may remove the cause.
func (o *operation) checkDeletion(deletion api.Request) {
	o.judgeDeletion(o.preview(deletion))
}

func (o *operation) judgeDeletion(err error) {
	o.isRemovable = err == nil
	switch {
	case client.HasCode(err, client.UnsafeChange):
		o.warn("the apply can delete it only if it first removes the cause of this refusal: %v, and apply that first", err)
	case isRefusal(err):
		o.warn("the apply can delete it only if it first removes the cause of this refusal: %v", err)
	case err != nil:
		o.warn("the plan could not check its deletion: %v", err)
	}
}

// judgeWrite is judgeCheck, but leaves it to the apply to refuse a credential or a name, if that destroys nothing.
func (o *operation) judgeWrite(err error) error {
	// A trust rule is replaced under its own name, and the server looks at the name last.
	if client.HasCode(err, client.TrustRuleExists, client.EnvironmentExists) {
		return nil
	}
	if client.HasCode(err, client.Forbidden) && !o.isSuccessor {
		return nil
	}
	return o.judgeCheck(err)
}

// judgeCheck returns a refusal only if the rest of the plan cannot remove its cause.
func (o *operation) judgeCheck(err error) error {
	switch {
	case err == nil:
	case client.HasCode(err, client.SchemaBreaksDocuments, client.ChangeBreaksDocuments):
		o.warn("the apply will fail unless it first changes or deletes these documents: %v", err)
	case o.isSuccessor:
		return o.judgeSuccessor(err)
	case client.HasCode(err, client.ProjectNotFound, client.EnvironmentNotFound, client.UnknownSchema):
	case client.HasCode(err, client.ValidationFailed, client.ContractViolated, client.DocumentTooLarge, client.UnknownField,
		client.InvalidBody, client.InvalidJSON, client.InvalidName, client.InvalidSchema, client.InvalidSecret, client.UnsafeChange):
		return err
	case isRefusal(err):
		o.warnOfRefusal(err)
	default:
		o.warn("the plan could not check it: %v", err)
	}
	return nil
}

func (o *operation) warnOfRefusal(err error) {
	o.warn("the apply will fail unless it first removes the cause of this refusal: %v", err)
}

// isRefusal reports whether the server has judged the write itself.
func isRefusal(err error) bool {
	problem, is := errors.AsType[*client.Problem](err)
	return is && problem.Code != "" && problem.Code != client.Forbidden && !errors.Is(err, client.ErrUnavailable)
}
