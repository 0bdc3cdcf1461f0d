// The peers. They read their flags from files, and open no connection.

package main

import (
	"bytes"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/Unleash/unleash-go-sdk/v6"
	"github.com/launchdarkly/go-sdk-common/v3/ldcontext"
	ld "github.com/launchdarkly/go-server-sdk/v7"
	"github.com/launchdarkly/go-server-sdk/v7/ldcomponents"
	"github.com/launchdarkly/go-server-sdk/v7/ldfiledata"
)

func launchDarkly(path string, users []map[string]any) contender {
	client := must(ld.MakeCustomClient("unused", ld.Config{
		DataSource:       ldfiledata.DataSource().FilePaths(path),
		Events:           ldcomponents.NoEvents(),
		Logging:          ldcomponents.NoLogging(),
		DiagnosticOptOut: true,
	}, time.Minute))

	contexts := make([]ldcontext.Context, len(users))
	for i, user := range users {
		key, attributes := describe(user)
		builder := ldcontext.NewBuilder(key)
		for name, attribute := range attributes {
			builder.SetString(name, attribute.(string))
		}
		contexts[i] = builder.Build()
	}
	return func(key string, user int) bool {
		isOn, _ := client.BoolVariation(key, contexts[user], false) // The checksum shows a failure.
		return isOn
	}
}

// unleashClient uses the SDK without its metrics, because Unleash has no separate engine in Go.
func unleashClient(path string, users []map[string]any) contender {
	client := must(unleash.NewClient(
		unleash.WithAppName("flag-speed"),
		unleash.WithUrl("http://unleash.invalid/api/"),
		unleash.WithHttpClient(&http.Client{Transport: noNetwork{}}),
		unleash.WithDisableMetrics(true),
		unleash.WithRefreshInterval(24*time.Hour),
		unleash.WithBackupPath(filepath.Dir(path)),
		unleash.WithStorage(&unleash.BootstrapStorage{Reader: bytes.NewReader(must(os.ReadFile(path)))}),
	))

	options := make([]unleash.FeatureOptions, len(users))
	for i, user := range users {
		key, attributes := describe(user)
		options[i].Ctx.UserId, options[i].Ctx.Properties = key, map[string]string{}
		for name, attribute := range attributes {
			options[i].Ctx.Properties[name] = attribute.(string)
		}
	}
	return func(key string, user int) bool { return client.IsEnabled(key, options[user]) }
}

type noNetwork struct{}

func (noNetwork) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, errors.New("the benchmark has no network")
}
