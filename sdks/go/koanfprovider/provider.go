// Package koanfprovider gives a config of Guardian to github.com/knadh/koanf/v2, without importing it.
//
//	err := k.Load(koanfprovider.New(g, "checkout.limits"), nil)
//
// The cluster takes a loaded config as live, so call [Provider.Watch]. For one that is read once, use [guardian.AtStart].
package koanfprovider

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	"guardian.example/guardian"
)

// A Provider is a koanf.Provider for one config, whose document is an object.
type Provider struct {
	client *guardian.Client
	key    string

	mu      sync.Mutex
	read    *guardian.Snapshot // so that Watch misses no change after a load
	unwatch context.CancelFunc
}

// New returns a provider for the config with this key.
func New(client *guardian.Client, key string) *Provider {
	return &Provider{client: client, key: key, read: client.Snapshot()}
}

// ReadBytes returns the document as JSON.
func (p *Provider) ReadBytes() ([]byte, error) {
	snapshot := p.client.Snapshot()
	p.mu.Lock()
	p.read = snapshot
	p.mu.Unlock()
	config, err := snapshot.Config(p.key)
	if err != nil {
		return nil, err
	}
	return []byte(config.JSON), nil
}

// Read returns the fields of the document. An integer is an int64, or a [json.Number] if it is too large for that.
func (p *Provider) Read() (map[string]any, error) {
	content, err := p.ReadBytes()
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(content))
	decoder.UseNumber()
	var fields map[string]any
	if decoder.Decode(&fields) != nil || fields == nil {
		return nil, fmt.Errorf("%s: the document is not an object", p.key)
	}
	convertNumbers(fields)
	return fields, nil
}

// Watch calls changed on another goroutine after the config has changed, until Unwatch or the client's Close. Both of
// its arguments are nil. Load the provider into a new koanf there, and call [guardian.Client.Reject] to say no.
// A panic there is such a rejection.
func (p *Provider) Watch(changed func(event any, err error)) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unwatch != nil {
		return fmt.Errorf("%s: the provider is already watched", p.key)
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.unwatch = cancel
	go p.watch(ctx, p.read, changed)
	return nil
}

// Unwatch ends the watch. It always returns nil.
func (p *Provider) Unwatch() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unwatch != nil {
		p.unwatch()
		p.unwatch = nil
	}
	return nil
}

func (p *Provider) watch(ctx context.Context, seen *guardian.Snapshot, changed func(any, error)) {
	for {
		next, err := p.client.Next(ctx, seen)
		if err != nil {
			return
		}
		before, _ := seen.Config(p.key)
		after, _ := next.Config(p.key)
		// The last load may have seen a version that came and went between the two snapshots.
		p.mu.Lock()
		loaded, _ := p.read.Config(p.key)
		p.mu.Unlock()
		if after != before || after != loaded {
			p.notify(changed)
		}
		seen = next
	}
}

// notify uses another goroutine, so that the watch also survives [runtime.Goexit].
func (p *Provider) notify(changed func(any, error)) {
	failure := make(chan string, 1)
	go func() {
		reason := "the call ended its goroutine"
		defer func() {
			if cause := recover(); cause != nil {
				reason = fmt.Sprint("panic: ", cause)
			}
			failure <- reason
		}()
		changed(nil, nil)
		reason = ""
	}()
	if reason := <-failure; reason != "" {
		p.client.Reject(p.key + ": " + reason)
	}
}

func convertNumbers(value any) any {
	switch value := value.(type) {
	case map[string]any:
		for name, field := range value {
			value[name] = convertNumbers(field)
		}
	case []any:
		for i, item := range value {
			value[i] = convertNumbers(item)
		}
	case json.Number:
		if integer, err := value.Int64(); err == nil {
			return integer
		}
		if float, err := value.Float64(); err == nil && strings.ContainsAny(value.String(), ".eE") {
			return float
		}
	}
	return value
}
