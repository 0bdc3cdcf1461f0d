package provider

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-log/tflog"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

// cluster is what all resources share during one plan or one apply.
type cluster struct {
	client      *client.Client
	waitTimeout time.Duration
	actor       cached[string]
	projects    sync.Map
	claims      claims
	// deletedRoles has the names of the roles that this apply has deleted.
	deletedRoles sync.Map
}

// projectMemory is what the provider remembers of a project during one plan or one apply.
type projectMemory struct {
	requests     cached[[]changeRequest]
	reminder     sync.Once
	untestedNote sync.Once
	steps        plannedSteps
}

// operation is one call of OpenTofu for one resource.
type operation struct {
	*cluster
	ctx         context.Context
	diagnostics *diag.Diagnostics
	project     string
	// subject is the type and the import id of the resource.
	subject string
	intent  intent
	// allowed are the hazards that must not refuse the writes of the resource.
	allowed []string
	// outcome is that of the last call of change.
	outcome outcome
	// isRemovable: a dry run has shown that the credential may delete the object.
	isRemovable bool
	// isSuccessor: the checked object replaces one that the apply may delete first.
	isSuccessor bool
}

func (o *operation) memory() *projectMemory {
	memory, _ := o.projects.LoadOrStore(o.project, &projectMemory{})
	return memory.(*projectMemory)
}

// send makes a request, and passes the warnings in its headers on.
func (o *operation) send(request api.Request, result any) (client.Response, error) {
	response, err := o.client.Do(o.ctx, request, result)
	o.passWarningsOn(response)
	return response, err
}

func (o *operation) call(request api.Request, result any) error {
	_, err := o.send(request, result)
	return err
}

// dryRun tries a write without its warnings.
func (o *operation) dryRun(request api.Request, result any) error {
	_, err := o.sendDryRun(request, result)
	return err
}

// preview tries a write, and passes its warnings on.
func (o *operation) preview(request api.Request) error {
	response, err := o.sendDryRun(request, nil)
	o.passWarningsOn(response)
	return err
}

// sendDryRun tries the write as a proposal if the credential may only propose it, or if it will be queued at a lock.
func (o *operation) sendDryRun(request api.Request, result any) (client.Response, error) {
	request = allowing(request, o.allowed).WithQuery("dry_run", "true")
	response, err := o.client.Do(o.ctx, request, result)
	if client.HasCode(err, client.Forbidden, client.RolloutInProgress) {
		// Not every operation can be proposed.
		proposed, other := o.client.Do(o.ctx, request.WithQuery("propose", "true"), result)
		if !client.HasCode(other, client.Forbidden, client.UnknownParameter) {
			return proposed, other
		}
	}
	return response, err
}

func (o *operation) passWarningsOn(response client.Response) {
	for _, warning := range response.Header.Values("Guardian-Warning") {
		o.warn("%s", warning)
	}
}

// warn puts the whole text into the summary, because OpenTofu folds warnings with equal summaries into one.
func (o *operation) warn(format string, arguments ...any) {
	o.diagnostics.AddWarning(o.subject+": "+fmt.Sprintf(format, arguments...), "")
}

// log is the only way in which the protocol can tell the user something before the end of the apply.
func (o *operation) log(format string, arguments ...any) {
	tflog.Warn(o.ctx, o.subject+": "+fmt.Sprintf(format, arguments...))
}

// report adds the error, if there is one, to the diagnostics.
func (o *operation) report(verb string, err error) {
	if client.HasCode(err, client.VersionConflict, client.SchemaVersionConflict) {
		err = fmt.Errorf("%w: %w", errChangedSincePlan, err)
	}
	if err != nil {
		o.diagnostics.AddError("Cannot "+verb+" "+o.subject, err.Error())
	}
}

// cached keeps the first value that was loaded without an error.
type cached[T any] struct {
	mutex    sync.Mutex
	value    T
	isLoaded bool
}

func (c *cached[T]) get(load func() (T, error)) (T, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()

	var err error
	if !c.isLoaded {
		c.value, err = load()
		c.isLoaded = err == nil
	}
	return c.value, err
}
