// The job of README.md, with the client of oapi-codegen.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"reflect"
	"time"

	guardian "guardian.example/job/generated"
)

type object = map[string]any

var (
	ctx     = context.Background()
	url     = os.Getenv("GUARDIAN_URL")
	project = os.Getenv("GUARDIAN_PROJECT")
	client  *guardian.ClientWithResponses
)

func main() {
	signIn()
	create()
	write()
	read()
	leaveUnset()
	request()
	transfer()
}

func signIn() {
	login := guardian.Login{Email: os.Getenv("GUARDIAN_EMAIL"), Password: os.Getenv("GUARDIAN_PASSWORD")}
	anonymous := must(guardian.NewClientWithResponses(url))
	session := must(must(anonymous.LoginWithResponse(ctx, nil, login)).JSON200.AsSignIn())

	authorize := func(_ context.Context, request *http.Request) error {
		request.Header.Set("Authorization", "Bearer "+*session.AccessToken)
		return nil
	}
	client = must(guardian.NewClientWithResponses(url, guardian.WithRequestEditorFn(authorize)))
	equal(must(must(client.MeWithResponse(ctx)).JSON200.AsUserCaller()).User.Email, login.Email)
}

func create() {
	equal(must(client.CreateProjectWithResponse(ctx, nil, guardian.NewProject{Name: project})).StatusCode(), 201)
	schema := guardian.NewSchema{Name: "limits", Schema: object{"properties": object{"max": object{"type": "integer"}}}}
	equal(must(client.CreateSchemaWithResponse(ctx, project, nil, schema)).StatusCode(), 201)
}

func put(environment, key string, params guardian.PutConfigParams, body guardian.ConfigPut) *guardian.PutConfigResponse {
	return must(client.PutConfigWithResponse(ctx, project, environment, key, &params, body))
}

func write() {
	bound := guardian.ConfigPut{Content: object{"min": 1, "max": 20}, Schema: &guardian.Binding{Name: "limits"}}
	equal(put("default", "limits", guardian.PutConfigParams{IfNoneMatch: ptr("*")}, bound).StatusCode(), 201)

	replace := func(version string, maximum any) *guardian.PutConfigResponse {
		body := guardian.ConfigPut{Content: object{"max": maximum}}
		return put("default", "limits", guardian.PutConfigParams{IfMatch: &version}, body)
	}
	equal(replace(`"1"`, 30).JSON200.Schema.Name, "limits")
	conflict := replace(`"1"`, 40).ApplicationproblemJSONDefault
	equal(conflict.Code, "version_conflict")
	equal(*conflict.CurrentVersion, 2)
	equal((*replace(`"2"`, "many").ApplicationproblemJSONDefault.Errors)[0].Pointer, "/max")
}

func read() {
	config := must(client.GetConfigWithResponse(ctx, project, "default", "limits", nil))
	equal[any](config.JSON200.Content, object{"max": 30.0})
	equal(*config.Headers200.ETag, `"2"`)
	equal(len(must(client.ListConfigHistoryWithResponse(ctx, project, "default", "limits", nil)).JSON200.Items), 2)
	current := &guardian.RollbackConfigParams{IfMatch: ptr(`"2"`)}
	rollback := guardian.Rollback{ToVersion: 1}
	equal(must(client.RollbackConfigWithResponse(ctx, project, "default", "limits", current, rollback)).StatusCode(), 200)

	put("default", "other", guardian.PutConfigParams{Overwrite: ptr(true)}, guardian.ConfigPut{Content: true})
	var keys []string
	params := &guardian.ListConfigsParams{PageSize: ptr[int32](1)}
	for params.PageToken == nil || *params.PageToken != "" {
		page := must(client.ListConfigsWithResponse(ctx, project, "default", params)).JSON200
		for _, item := range page.Items {
			keys = append(keys, item.Key)
		}
		params.PageToken = &page.NextPageToken
	}
	equal(keys, []string{"limits", "other"})
}

func leaveUnset() {
	qa := guardian.NewEnvironment{Name: "qa", Base: ptr("default")}
	equal(must(client.CreateEnvironmentWithResponse(ctx, project, nil, qa)).StatusCode(), 201)
	anyVersion := &guardian.UpdateEnvironmentParams{IfMatch: "*"}
	change := guardian.EnvironmentChange{Description: ptr("live")}
	equal(must(client.UpdateEnvironmentWithResponse(ctx, project, "qa", anyVersion, change)).StatusCode(), 200)
	layer := guardian.ConfigPut{Content: object{"max": 2}, Mode: ptr(guardian.LayerMode("merge"))}
	put("qa", "limits", guardian.PutConfigParams{Overwrite: ptr(true)}, layer)
	merged := must(client.GetConfigWithResponse(ctx, project, "qa", "limits", nil)).JSON200
	equal[any](merged.Content, object{"min": 1.0, "max": 2.0})

	hook := guardian.NewWebhook{Url: url + "/healthz", Events: &[]string{"alert.*"}, Environments: &[]string{"qa"}}
	id := must(client.CreateWebhookWithResponse(ctx, project, nil, hook)).JSON201.Id
	paused := must(client.UpdateWebhookWithResponse(ctx, project, id, nil, guardian.WebhookChange{Enabled: ptr(false)}))
	equal(paused.JSON200.Environments, []string{"qa"})
}

func request() {
	operation := guardian.TransactionOperation{Op: "put", Environment: "default", Key: "limits", Content: object{"max": 50}}
	equal(operation.ExpectedVersion.FromTransactionOperationExpectedVersion0(3), nil)
	change := guardian.NewChangeRequest{
		Operations: []guardian.TransactionOperation{operation},
		Plan:       &guardian.RolloutPlan{Stages: []guardian.Stage{{Percent: ptr[int32](10), BakeSeconds: 60}}},
	}
	equal(*must(client.SubmitChangeWithResponse(ctx, project, nil, change)).JSON201.Plan.Stages[0].Percent, 10)

	later := guardian.PutConfigParams{Overwrite: ptr(true), Propose: ptr(true), NotBefore: ptr(time.Now().Add(time.Hour))}
	equal(put("default", "other", later, guardian.ConfigPut{Content: false}).JSON202.Id, 2)
}

// ExportProjectWithResponse takes every type with "json" in its name for a problem, so the export is read as a stream.
func transfer() {
	export := must(client.ExportProject(ctx, project, nil))
	defer export.Body.Close()
	equal(export.StatusCode, 200)

	copied := project + "-copy"
	equal(must(client.CreateProjectWithResponse(ctx, nil, guardian.NewProject{Name: copied})).StatusCode(), 201)
	equal(must(client.ImportProjectWithBodyWithResponse(ctx, copied, nil, "application/x-ndjson", export.Body)).StatusCode(), 200)
	equal(must(client.GetConfigWithResponse(ctx, copied, "qa", "limits", nil)).StatusCode(), 200)
}

func ptr[T any](value T) *T { return &value }

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func equal[T any](found, expected T) {
	if !reflect.DeepEqual(found, expected) {
		log.Panicf("found %v, expected %v", found, expected)
	}
}
