// The commands "flags", "direct_flags" and "flags_status".

package main

import (
	"context"
	"net/http"

	"github.com/open-feature/go-sdk/openfeature"

	"guardian.example/guardian/flags"
)

type evaluation struct {
	Key, Type string
	Context   map[string]any
}

func (a *application) registerProvider(domain string) error {
	var err error
	a.registration.Do(func() { err = openfeature.SetNamedProviderAndWait(domain, flags.NewProvider(a.client)) })
	return err
}

func (a *application) flagsStatus(c *command) (openfeature.State, error) {
	err := a.registerProvider(c.Client)
	return openfeature.NewClient(c.Client).State(), err
}

func (a *application) evaluate(c *command) ([]any, error) {
	if err := a.registerProvider(c.Client); err != nil {
		return nil, err
	}
	ctx, client := context.Background(), openfeature.NewClient(c.Client)
	results := make([]any, len(c.Evaluations))
	for i, e := range c.Evaluations {
		// A key of another type can only reach the provider as an attribute.
		targetingKey, isText := e.Context[openfeature.TargetingKey].(string)
		if isText {
			delete(e.Context, openfeature.TargetingKey)
		}
		user := openfeature.NewEvaluationContext(targetingKey, e.Context)
		switch e.Type {
		case "boolean":
			results[i] = describe(client.BooleanValueDetails(ctx, e.Key, false, user))
		case "string":
			results[i] = describe(client.StringValueDetails(ctx, e.Key, "", user))
		case "integer":
			results[i] = describe(client.IntValueDetails(ctx, e.Key, 0, user))
		case "float":
			results[i] = describe(client.FloatValueDetails(ctx, e.Key, 0, user))
		case "object":
			results[i] = describe(client.ObjectValueDetails(ctx, e.Key, map[string]any{}, user))
		}
	}
	return results, nil
}

func (a *application) evaluateDirectly(c *command) []any {
	ctx, source := context.Background(), a.client.Flags()
	results := make([]any, len(c.Evaluations))
	for i, e := range c.Evaluations {
		switch e.Type {
		case "boolean":
			results[i] = source.IsOn(ctx, e.Key, e.Context)
		case "string":
			results[i] = source.Value(ctx, e.Key, e.Context, "")
		case "integer":
			results[i] = source.Value(ctx, e.Key, e.Context, 0)
		case "float":
			results[i] = source.Value(ctx, e.Key, e.Context, 0.0)
		case "object":
			results[i] = source.Value(ctx, e.Key, e.Context, map[string]any{})
		}
	}
	return results
}

// isOn evaluates the flag of a request to /flag/KEY.
func (a *application) isOn(r *http.Request, domain string) bool {
	key, query := r.PathValue("key"), r.URL.Query()
	if query.Get("direct") == "1" {
		return a.client.Flags().IsOn(r.Context(), key, map[string]any{"targetingKey": query.Get("user")})
	}
	if err := a.registerProvider(domain); err != nil {
		panic(err)
	}
	return openfeature.NewClient(domain).Boolean(r.Context(), key, false, openfeature.NewEvaluationContext(query.Get("user"), nil))
}

func describe[T any](details openfeature.GenericEvaluationDetails[T], err error) any {
	result := map[string]any{"value": details.Value, "variant": details.Variant, "reason": details.Reason, "error": nil}
	if err != nil {
		result["error"] = details.ErrorCode
	}
	return result
}
