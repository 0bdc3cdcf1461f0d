package provider

import (
	"fmt"
	"slices"
	"strings"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

const transactionOperationsMax = 2000

type listedConfig struct {
	Environment string `json:"environment"`
	Key         string `json:"key"`
	Version     int64  `json:"version"`
}

func holdsConfigs(err error) bool {
	return client.HasCode(err, client.ProjectNotEmpty, client.EnvironmentNotEmpty, client.Inherited)
}

func (o *operation) deleteIfEmpty(deletion api.Request) error {
	err := o.change(deletion, nil)
	if holdsConfigs(err) {
		return fmt.Errorf("%w\nIf this apply has deleted those configs meanwhile, apply again. "+
			"To delete it with its configs, set force_destroy = true, and apply that first", err)
	}
	return err
}

// refuseRename is for the plan, because the apply deletes the managed configs before it comes to their container.
func refuseRename(cause error) error {
	return fmt.Errorf("%w\nA new name deletes it. Add a second resource instead, "+
		"or set force_destroy = true, and apply that under the old name first", cause)
}

// checkContainerDeletion tries the deletion of a project or an environment.
func (o *operation) checkContainerDeletion(deletion api.Request, isForced bool) {
	err := o.preview(deletion)
	if isForced {
		o.warn("force_destroy deletes it with all its configs and their history, also those that no resource manages")
		if holdsConfigs(err) {
			err = nil
		}
	}
	o.judgeDeletion(err)
}

// deleteWithConfigs empties the environments, and then deletes the project or the environment.
func (o *operation) deleteWithConfigs(deletion api.Request, environments []environment) error {
	if err := o.dryRun(deletion, nil); err != nil && !holdsConfigs(err) {
		return fmt.Errorf("force_destroy has deleted nothing: %w", err)
	}

	var configs []listedConfig
	for _, one := range environments {
		own, err := client.List[listedConfig](o.ctx, o.client, api.ListConfigs(o.project, one.Name).WithQuery("layer", "own"))
		if err != nil {
			return fmt.Errorf("force_destroy has deleted nothing: %w", err)
		}
		configs = append(configs, own...)
	}

	deleted := 0
	stopped := func(cause error) error {
		if len(configs) == 0 {
			return cause
		}
		return fmt.Errorf("force_destroy has deleted %d of %d configs, and then stopped: %w", deleted, len(configs), cause)
	}
	for _, batch := range batchesByKey(configs, transactionOperationsMax) {
		if err := o.deleteConfigs(batch); err != nil {
			return stopped(err)
		}
		deleted += len(batch)
	}
	if err := o.change(deletion, nil); err != nil {
		return stopped(err)
	}
	return nil
}

func (o *operation) deleteConfigs(configs []listedConfig) error {
	var operations []api.Object
	for _, one := range configs {
		operations = append(operations,
			api.Object{"op": "delete", "environment": one.Environment, "key": one.Key, "expected_version": one.Version})
	}

	emptying := *o
	emptying.intent = intent{verb: "Delete the configs of", fingerprint: digest(fmt.Sprint(configs))}
	return emptying.change(api.Transact(o.project).WithBody(transaction(operations...)), nil)
}

// batchesByKey keeps the layers of a key together, because some of them alone may not be a valid document.
func batchesByKey(configs []listedConfig, size int) [][]listedConfig {
	slices.SortStableFunc(configs, func(one, other listedConfig) int { return strings.Compare(one.Key, other.Key) })

	var batches [][]listedConfig
	for len(configs) > 0 {
		end := min(size, len(configs))
		for 1 < end && end < len(configs) && configs[end].Key == configs[end-1].Key {
			end--
		}
		batches = append(batches, configs[:end])
		configs = configs[end:]
	}
	return batches
}
