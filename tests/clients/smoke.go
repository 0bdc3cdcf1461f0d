// A few calls with the generated Go client; see scripts/clients.
package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"reflect"

	"guardian.example/smoke/guardian"
)

const (
	project     = "demo"
	environment = "default"
	key         = "go.limits"
)

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	token := func(_ context.Context, request *http.Request) error {
		request.Header.Set("Authorization", "Bearer "+os.Getenv("GUARDIAN_TOKEN"))
		return nil
	}
	client, err := guardian.NewClientWithResponses(os.Getenv("GUARDIAN_URL"), guardian.WithRequestEditorFn(token))
	if err != nil {
		return err
	}

	rules := map[string]any{"type": "object", "properties": map[string]any{"max": map[string]any{"type": "integer"}}}
	schema, err := client.CreateSchemaWithResponse(ctx, project, &guardian.CreateSchemaParams{},
		guardian.NewSchema{Name: "go", Schema: rules})
	if err != nil || schema.JSON201 == nil || schema.JSON201.Version != 1 {
		return fmt.Errorf("create a schema: %v %s", err, schema.Body)
	}

	absent, version := "*", `"1"`
	put, err := client.PutConfigWithResponse(ctx, project, environment, key,
		&guardian.PutConfigParams{IfNoneMatch: &absent},
		guardian.ConfigPut{Content: map[string]any{"max": 20}, Schema: &guardian.Binding{Name: "go"}})
	if err != nil || put.JSON201 == nil {
		return fmt.Errorf("write a config: %v %s", err, put.Body)
	}

	read, err := client.GetConfigWithResponse(ctx, project, environment, key, &guardian.GetConfigParams{})
	if err != nil || read.JSON200 == nil || read.JSON200.Schema == nil || read.JSON200.Schema.Name != "go" {
		return fmt.Errorf("read a config: %v %s", err, read.Body)
	}
	if !reflect.DeepEqual(read.JSON200.Content, map[string]any{"max": 20.0}) || *read.Headers200.ETag != version {
		return fmt.Errorf("read a config: %s", read.Body)
	}

	refused, err := client.PutConfigWithResponse(ctx, project, environment, key,
		&guardian.PutConfigParams{IfMatch: &version}, guardian.ConfigPut{Content: map[string]any{"max": "many"}})
	if err != nil || refused.ApplicationproblemJSONDefault == nil {
		return fmt.Errorf("a refused write: %v %s", err, refused.Body)
	}
	problem := *refused.ApplicationproblemJSONDefault
	if problem.Code != "validation_failed" || (*problem.Errors)[0].Pointer != "/max" {
		return fmt.Errorf("a refused write: %v", problem)
	}

	overwrite := true
	_, err = client.PutConfigWithResponse(ctx, project, environment, "go.other",
		&guardian.PutConfigParams{Overwrite: &overwrite}, guardian.ConfigPut{Content: true})
	if err != nil {
		return err
	}
	var found []string
	prefix, size, next := []string{"go."}, int32(1), ""
	for first := true; first || next != ""; first = false {
		page, err := client.ListConfigsWithResponse(ctx, project, environment,
			&guardian.ListConfigsParams{Prefix: &prefix, PageSize: &size, PageToken: &next})
		if err != nil || page.JSON200 == nil {
			return fmt.Errorf("list configs: %v %s", err, page.Body)
		}
		for _, item := range page.JSON200.Items {
			found = append(found, item.Key)
		}
		next = page.JSON200.NextPageToken
	}
	if !reflect.DeepEqual(found, []string{"go.limits", "go.other"}) {
		return fmt.Errorf("list configs: %v", found)
	}
	return mergeLayers(ctx, client)
}

func mergeLayers(ctx context.Context, client *guardian.ClientWithResponses) error {
	base, merge, overwrite := "go-base", guardian.LayerMode("merge"), true
	layers := []guardian.ConfigPut{
		{Content: map[string]any{"min": 1}},
		{Content: map[string]any{"max": 2}, Mode: &merge},
	}
	for at, body := range []guardian.NewEnvironment{{Name: base}, {Name: "go", Base: &base}} {
		_, err := client.CreateEnvironmentWithResponse(ctx, project, &guardian.CreateEnvironmentParams{}, body)
		if err != nil {
			return err
		}
		_, err = client.PutConfigWithResponse(ctx, project, body.Name, key,
			&guardian.PutConfigParams{Overwrite: &overwrite}, layers[at])
		if err != nil {
			return err
		}
	}
	read, err := client.GetConfigWithResponse(ctx, project, "go", key, &guardian.GetConfigParams{})
	if err != nil {
		return err
	}
	if read.JSON200 == nil || !reflect.DeepEqual(read.JSON200.Content, map[string]any{"min": 1.0, "max": 2.0}) {
		return fmt.Errorf("read a merged config: %s", read.Body)
	}
	return nil
}
