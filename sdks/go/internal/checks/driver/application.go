// One client of the driver, with its bindings, callback and health check.

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"sync"
	"time"

	"guardian.example/guardian"
	"guardian.example/guardian/contract"
)

type limits struct {
	Max  int64  `json:"max"`
	Note string `json:"note"`
}

func (l limits) Validate() error {
	if l.Max < 0 {
		return errors.New("max must not be negative")
	}
	return nil
}

func (l limits) describe() any { return map[string]string{"max": fmt.Sprint(l.Max), "note": l.Note} }

type application struct {
	executing    sync.Mutex // held during a command
	client       *guardian.Client
	fake         *guardian.Fake
	registration sync.Once // of the flag provider
	slowAfter    time.Duration

	mu       sync.Mutex // for what callbacks and the health check use
	values   map[string]*guardian.Value[limits]
	calls    [][2]string
	released chan struct{}
	sickness string
}

func newApplication() *application {
	return &application{values: map[string]*guardian.Value[limits]{}, calls: [][2]string{}, released: make(chan struct{})}
}

func (a *application) execute(c *command) (value any, err error) {
	a.executing.Lock()
	defer a.executing.Unlock()
	if a.client == nil && c.Op != "open" && c.Op != "fake" && c.Op != "health" {
		return nil, errors.New("the client is not open")
	}
	switch c.Op {
	case "open":
		a.slowAfter = time.Duration(c.SlowAfterMS) * time.Millisecond
		a.client, err = guardian.Open(context.Background(), a.options(c)...)
	case "fake":
		documents := map[string]any{}
		for key, document := range c.Documents {
			documents[key] = document
		}
		if a.fake, err = guardian.NewFake(documents); err == nil {
			a.client = a.fake.Client
		}
	case "set":
		err = a.fake.Set(c.Key, c.Document)
	case "bind":
		err = a.bind(c.Key, c.Default)
	case "get":
		if a.values[c.Key] == nil {
			return nil, errors.New("the key is not bound")
		}
		value = a.values[c.Key].Get().describe()
	case "at_start":
		var read limits
		if c.Default != nil {
			read, err = guardian.AtStartOr(a.client, c.Key, *c.Default)
		} else {
			read, err = guardian.AtStart[limits](a.client, c.Key)
		}
		value = read.describe()
	case "job":
		a.runJobs(c)
	case "serve":
		value, err = a.serve(c)
	case "die": // main panics after the answer
	case "snapshot":
		snapshot, values := a.client.Snapshot(), map[string]any{}
		for key, bound := range a.values {
			values[key] = bound.At(snapshot).describe()
		}
		value = map[string]any{"revision": snapshot.Revision(), "values": values}
	case "calls":
		a.locked(func() { value = a.calls })
	case "release":
		close(a.released)
		a.locked(func() { a.released = make(chan struct{}) })
	case "health":
		a.locked(func() { a.sickness = c.Error })
	case "reject":
		a.client.Reject(c.Reason)
	case "observe":
		for range c.Count {
			a.client.Observe(c.Name, c.OK)
		}
	case "flags":
		value, err = a.evaluate(c)
	case "direct_flags":
		value = a.evaluateDirectly(c)
	case "flags_status":
		value, err = a.flagsStatus(c)
	case "source":
		value = a.client.Status().Source
	case "status":
		status := a.client.Status()
		value = map[string]any{"connection_error": textOf(status.Err), "cache_error": textOf(status.CacheErr)}
	case "contract":
		value = contract.For[limits]()
	case "close":
		err = a.client.Close()
	default:
		err = fmt.Errorf("unknown op %q", c.Op)
	}
	return value, err
}

func textOf(err error) any {
	if err == nil {
		return nil
	}
	return err.Error()
}

func (a *application) options(c *command) []guardian.Option {
	options := []guardian.Option{
		guardian.Servers(c.Servers...), guardian.Project(c.Project), guardian.Environment(c.Environment),
		guardian.Token(c.Token), guardian.CacheDir(c.CacheDir), guardian.CAFile(c.CAFile),
		guardian.Consumer(c.Consumers...), guardian.Key(c.Keys...), guardian.Prefix(c.Prefixes...),
		guardian.Timeout(time.Duration(c.TimeoutMS) * time.Millisecond),
		guardian.MaxAge(time.Duration(c.MaxAgeMS) * time.Millisecond),
	}
	for name, value := range c.Labels {
		options = append(options, guardian.Label(name, value))
	}
	if c.Service != "" {
		options = append(options, guardian.Service(c.Service))
	}
	if a.slowAfter > 0 {
		options = append(options, guardian.SlowAfter(a.slowAfter))
	}
	if c.CacheSecrets {
		options = append(options, guardian.CacheSecrets())
	}
	if c.Health {
		options = append(options, guardian.Health(a.check))
	}
	return options
}

func (a *application) bind(key string, defaultValue *limits) (err error) {
	var bound *guardian.Value[limits]
	if defaultValue != nil {
		bound, err = guardian.BindOr(a.client, key, *defaultValue)
	} else {
		bound, err = guardian.Bind[limits](a.client, key)
	}
	if err != nil {
		return err
	}
	a.locked(func() { a.values[key] = bound })
	bound.OnChange(func(next limits) error {
		released := a.nextRelease()
		a.locked(func() { a.calls = append(a.calls, [2]string{key, fmt.Sprint(next.Max)}) })
		switch {
		case strings.HasPrefix(next.Note, "refuse"):
			return errors.New(next.Note)
		case next.Note == "throw":
			panic("thrown")
		case next.Note == "hang":
			<-released
		case next.Note == "crash":
			os.Exit(1)
		}
		return nil
	})
	return nil
}

func (a *application) check(context.Context) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.sickness != "" {
		return errors.New(a.sickness)
	}
	for bound := range maps.Values(a.values) {
		if bound.Get().Note == "sick" {
			return errors.New("sick")
		}
	}
	return nil
}

func (a *application) locked(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}
