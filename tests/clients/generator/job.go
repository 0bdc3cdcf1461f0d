// The job of ../README.md, with the Go client of openapi-generator.
package main

import (
	"context"
	"encoding/json"
	"errors"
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
	client  *guardian.APIClient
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
	settings := guardian.NewConfiguration()
	settings.Servers = guardian.ServerConfigurations{{URL: url}}
	client = guardian.NewAPIClient(settings)

	login := guardian.Login{Email: os.Getenv("GUARDIAN_EMAIL"), Password: os.Getenv("GUARDIAN_PASSWORD")}
	session := must(client.AuthAPI.Login(ctx).Login(login).Execute()).SignIn
	ctx = context.WithValue(ctx, guardian.ContextAccessToken, session.GetAccessToken())
	equal(must(client.AuthAPI.Me(ctx).Execute()).UserCaller.User.Email, login.Email)
}

func create() {
	must(client.ProjectsAPI.CreateProject(ctx).ProjectCreation(guardian.ProjectCreation{Name: project}).Execute())
	schema := guardian.NewSchema{Name: "limits", Schema: object{"properties": object{"max": object{"type": "integer"}}}}
	must(client.SchemasAPI.CreateSchema(ctx, project).NewSchema(schema).Execute())
}

func put(environment, key string, body guardian.ConfigPut) guardian.ApiPutConfigRequest {
	return client.ConfigsAPI.PutConfig(ctx, project, environment, key).ConfigPut(body)
}

func write() {
	bound := guardian.ConfigPut{Content: object{"min": 1, "max": 20}}
	bound.SetSchema(guardian.Binding{Name: "limits"})
	must(put("default", "limits", bound).IfNoneMatch("*").Execute())

	replace := func(version string, maximum any) (*guardian.ConfigResult, *http.Response, error) {
		return put("default", "limits", guardian.ConfigPut{Content: object{"max": maximum}}).IfMatch(version).Execute()
	}
	must(replace(`"1"`, 30))
	conflict := refusal(replace(`"1"`, 40))
	equal(conflict.Code, "version_conflict")
	equal(conflict.GetCurrentVersion(), 2)
	equal(refusal(replace(`"2"`, "many")).Errors[0].Pointer, "/max")
}

func read() {
	configs := client.ConfigsAPI
	config, response, err := configs.GetConfig(ctx, project, "default", "limits").Execute()
	equal[any](must(config, response, err).Content, object{"max": 30.0})
	equal(response.Header.Get("ETag"), `"2"`)
	equal(len(must(configs.ListConfigHistory(ctx, project, "default", "limits").Execute()).Items), 2)
	rollback := guardian.Rollback{ToVersion: 1}
	must(configs.RollbackConfig(ctx, project, "default", "limits").IfMatch(`"2"`).Rollback(rollback).Execute())

	must(put("default", "other", guardian.ConfigPut{Content: true}).Overwrite(true).Execute())
	var keys []string
	for first, token := true, ""; first || token != ""; first = false {
		page := must(configs.ListConfigs(ctx, project, "default").PageSize(1).PageToken(token).Execute())
		for _, item := range page.Items {
			keys = append(keys, item.Key)
		}
		token = page.NextPageToken
	}
	equal(keys, []string{"limits", "other"})
}

func leaveUnset() {
	qa := guardian.EnvironmentCreation{Name: "qa"}
	qa.SetBase("default")
	must(client.ProjectsAPI.CreateEnvironment(ctx, project).EnvironmentCreation(qa).Execute())
	change := guardian.EnvironmentChange{Description: guardian.PtrString("live")}
	must(client.ProjectsAPI.UpdateEnvironment(ctx, project, "qa").IfMatch("*").EnvironmentChange(change).Execute())
	layer := guardian.ConfigPut{Content: object{"max": 2}, Mode: guardian.LayerMode("merge").Ptr()}
	equal[any](must(put("qa", "limits", layer).Overwrite(true).Execute()).Content, object{"min": 1.0, "max": 2.0})

	hook := guardian.WebhookCreation{Url: url + "/healthz", Events: []string{"alert.*"}, Environments: []string{"qa"}}
	id := must(client.WebhooksAPI.CreateWebhook(ctx, project).WebhookCreation(hook).Execute()).Id
	var pause guardian.WebhookChange
	pause.SetEnabled(false)
	paused := must(client.WebhooksAPI.UpdateWebhook(ctx, project, id).WebhookChange(pause).Execute())
	equal(paused.Environments, []string{"qa"})
}

func request() {
	version := guardian.TransactionOperationExpectedVersion{Int32: guardian.PtrInt32(3)}
	operation := guardian.TransactionOperation{
		Op: "put", Environment: "default", Key: "limits", ExpectedVersion: version, Content: object{"max": 50},
	}
	stage := guardian.Stage{BakeSeconds: 60}
	stage.SetPercent(10)
	change := guardian.ChangeRequestCreation{Operations: []guardian.TransactionOperation{operation}}
	change.SetPlan(guardian.RolloutPlan{Stages: []guardian.Stage{stage}})
	submitted := must(client.ChangesAPI.SubmitChange(ctx, project).ChangeRequestCreation(change).Execute())
	equal(submitted.Plan.Stages[0].GetPercent(), 10)

	// The client fails to decode the request as a config, but keeps the response.
	proposal := put("default", "other", guardian.ConfigPut{Content: false}).Overwrite(true).Propose(true)
	_, response, _ := proposal.NotBefore(time.Now().Add(time.Hour)).Execute()
	equal(response.StatusCode, http.StatusAccepted)
	var proposed guardian.ChangeRequest
	equal(json.NewDecoder(response.Body).Decode(&proposed), nil)
	equal(proposed.Id, 2)
}

func transfer() {
	file := must(client.TransferAPI.ExportProject(ctx, project).Execute())
	defer os.Remove(file.Name())

	copied := guardian.ProjectCreation{Name: project + "-copy"}
	must(client.ProjectsAPI.CreateProject(ctx).ProjectCreation(copied).Execute())
	must(client.TransferAPI.ImportProject(ctx, copied.Name).Body(file).Execute())
	must(client.ConfigsAPI.GetConfig(ctx, copied.Name, "qa", "limits").Execute())
}

func must[T any](value T, _ *http.Response, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func refusal(_ any, _ *http.Response, err error) guardian.Problem {
	var refused *guardian.GenericOpenAPIError
	if !errors.As(err, &refused) {
		log.Panicf("expected a refusal, found %v", err)
	}
	return refused.Model().(guardian.Problem)
}

func equal[T any](found, expected T) {
	if !reflect.DeepEqual(found, expected) {
		log.Panicf("found %v, expected %v", found, expected)
	}
}
