// Driver lets the conformance suite use the SDK. sdks/conformance/README.md has its protocol.
package main

import (
	"encoding/json"
	"io"
	"log"
	"log/slog"
	"os"
	"sync"
)

type command struct {
	ID                                   json.RawMessage
	Op, Client, Key, Reason, Name, Error string
	Outcome, Message                     string
	OK                                   bool
	Count                                int
	Document                             json.RawMessage
	Documents                            map[string]json.RawMessage
	Default                              *limits
	Evaluations                          []evaluation

	Servers, Consumers, Keys, Prefixes   []string
	Project, Environment, Token, Service string
	Labels                               map[string]string
	Health                               bool
	TimeoutMS                            int64  `json:"timeout_ms"`
	MaxAgeMS                             int64  `json:"max_age_ms"`
	SlowAfterMS                          int64  `json:"slow_after_ms"`
	CAFile                               string `json:"ca_file"`
	CacheDir                             string `json:"cache_dir"`
	CacheSecrets                         bool   `json:"cache_secrets"`
}

func main() {
	slog.SetLogLoggerLevel(slog.LevelDebug)
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	applications := map[string]*application{}
	var writing sync.Mutex
	var running sync.WaitGroup
	defer running.Wait()
	for {
		var c command
		if err := input.Decode(&c); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if applications[c.Client] == nil {
			applications[c.Client] = newApplication()
		}
		app := applications[c.Client]
		running.Go(func() {
			answer := map[string]any{"id": c.ID}
			if value, err := app.execute(&c); err != nil {
				answer["error"] = err.Error()
			} else {
				answer["value"] = value
			}
			writing.Lock()
			defer writing.Unlock()
			if err := output.Encode(answer); err != nil {
				log.Fatal(err)
			}
		})
		if c.Op == "die" {
			running.Wait()
			die(applications, c.Message)
		}
	}
}

func die(applications map[string]*application, message string) {
	for _, app := range applications {
		if app.client != nil {
			defer app.client.Close()
		}
	}
	panic(message)
}
