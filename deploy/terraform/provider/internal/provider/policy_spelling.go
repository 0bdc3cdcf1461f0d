package provider

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/exactjson"
)

// The server fills in some defaults of a policy, drops others, and sorts its sets. These spellings make both forms equal.

var (
	planDefaults = api.Object{
		"abort_after_failures": 1,
		"enrolled_only":        false,
		"guard_seconds":        0,
		"min_events":           0,
		"timeout_seconds":      600,
	}
	exceptionDefaults = api.Object{"rollout": true}
	stageDefaults     = api.Object{"percent": 100, "manual": false}
	checkDefaults     = api.Object{"interval_seconds": 10}
)

func canonicalPlan(text string) (string, error) {
	return canonicalEdit(edit(text, normalisePlan))
}

func canonicalExceptions(text string) (string, error) {
	return canonicalEdit(editList(text, func(exception api.Object) {
		normalise(exception, exceptionDefaults, "keys", "prefixes")
		if plan, has := exception["min_plan"].(api.Object); has {
			normalisePlan(plan)
		}
	}))
}

func canonicalWeeklyFreezes(text string) (string, error) {
	return canonicalEdit(editList(text, func(freeze api.Object) {
		freeze["time_zone"] = strings.ToLower(fmt.Sprint(freeze["time_zone"]))
		for _, name := range []string{"from", "until"} {
			day, clock, _ := strings.Cut(strings.TrimSpace(fmt.Sprint(freeze[name])), " ")
			freeze[name] = fmt.Sprintf("%.3s %s", strings.ToLower(day), strings.TrimSpace(clock))
		}
	}))
}

func normalisePlan(plan api.Object) {
	normalise(plan, planDefaults, "ignore", "ignore_routes")
	for _, check := range objectsIn(plan["checks"]) {
		normalise(check, checkDefaults)
	}

	stages := objectsIn(plan["stages"])
	for _, stage := range stages {
		normalise(stage, stageDefaults, "environments")
	}
	if len(stages) == 0 {
		return
	}
	// The last stage is always for everyone.
	if last := stages[len(stages)-1]; last["percent"] != nil || last["selector"] != nil || last["environments"] != nil {
		plan["stages"] = append(stages, api.Object{"bake_seconds": last["bake_seconds"]})
	}
}

// normalise drops the members that are empty or have their default, and sorts those that are sets.
func normalise(object, defaults api.Object, sets ...string) {
	for name, member := range object {
		text := canonicalMember(member)
		if slices.Contains([]string{"null", "[]", "{}", canonicalMember(defaults[name])}, text) {
			delete(object, name)
		}
	}

	for _, name := range sets {
		if items, has := object[name].([]any); has {
			set := map[string]bool{}
			for _, item := range items {
				set[canonicalMember(item)] = true
			}
			object[name] = set
		}
	}
}

// canonicalMember takes a parsed value, which can always be encoded.
func canonicalMember(member any) string {
	text, _ := canonicalEdit(json.Marshal(member))
	return text
}

func canonicalEdit(edited []byte, err error) (string, error) {
	if err != nil {
		return "", err
	}
	return exactjson.Canonical(string(edited))
}

func objectsIn(list any) []api.Object {
	items, _ := list.([]any)
	var objects []api.Object
	for _, item := range items {
		if object, is := item.(api.Object); is {
			objects = append(objects, object)
		}
	}
	return objects
}

// edit changes a JSON object.
func edit(text string, change func(api.Object)) ([]byte, error) {
	value, err := exactjson.Parse(text)
	object, is := value.(api.Object)
	if !is {
		return nil, errors.Join(errors.New("expected a JSON object"), err)
	}
	change(object)
	return json.Marshal(object)
}

// editList changes each object in a JSON list.
func editList(text string, change func(api.Object)) ([]byte, error) {
	value, err := exactjson.Parse(text)
	if _, is := value.([]any); !is {
		return nil, errors.Join(errors.New("expected a JSON list"), err)
	}
	for _, object := range objectsIn(value) {
		change(object)
	}
	return json.Marshal(value)
}
