// The stale and ready events.

package flags

import (
	"context"
	"sync"

	of "github.com/open-feature/go-sdk/openfeature"
)

func (p *Provider) watchStatus(ctx context.Context) {
	var mu sync.Mutex // guards status, and keeps its events in order
	status := of.ProviderReady
	announce := func(next of.EventType) {
		mu.Lock()
		defer mu.Unlock()
		status = next
		p.emit(ctx, of.Event{EventType: status})
	}

	// OpenFeature declares a provider ready after each Init, which may overwrite an earlier stale event.
	repeatStale := func(details of.EventDetails) {
		mu.Lock()
		defer mu.Unlock()
		if status == of.ProviderStale && details.ProviderName == providerName {
			p.emit(ctx, of.Event{EventType: status})
		}
	}
	of.AddHandler(of.ProviderReady, &repeatStale)
	defer of.RemoveHandler(of.ProviderReady, &repeatStale)

	for p.source.AwaitStale(ctx) == nil {
		announce(of.ProviderStale)
		if p.source.AwaitCurrent(ctx) == nil {
			announce(of.ProviderReady)
		}
	}
}
