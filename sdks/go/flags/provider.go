// Package flags is an OpenFeature provider that evaluates Guardian's feature flags in the process.
//
//	err := openfeature.SetProviderAndWait(flags.NewProvider(g))
//
// It is an adapter over [guardian.Client.Flags], so flags cost no request, survive an outage and take part in rollouts.
// The results are those of the server's OFREP endpoint. A config that is no flag is a static flag whose value is its
// document.
//
// Flags stay current while the application refuses another config. A failed evaluation is a bad event of the signal "flags".
//
// Evaluate with the context of the request or the job. A rollout then also stops if only the users of one variant fail.
package flags

import (
	"context"
	"errors"
	"sync"

	of "github.com/open-feature/go-sdk/openfeature"

	"guardian.example/guardian"
)

const providerName = "guardian"

// A Provider evaluates the flags of one client. Its shutdown does not close the client.
type Provider struct {
	source *guardian.FlagSource
	events chan of.Event

	mu       sync.Mutex
	stop     context.CancelFunc
	watching sync.WaitGroup
}

var _ interface {
	of.FeatureProvider
	of.StateHandler
	of.EventHandler
} = (*Provider)(nil)

// NewProvider returns a provider for the flags in the selection of the client.
func NewProvider(client *guardian.Client) *Provider {
	return &Provider{source: client.Flags(), events: make(chan of.Event, 1)}
}

// Metadata returns the name "guardian".
func (p *Provider) Metadata() of.Metadata { return of.Metadata{Name: providerName} }

// Hooks returns none.
func (p *Provider) Hooks() []of.Hook { return nil }

// EventChannel has an event with the changed keys after each change, a stale event in an outage, and a ready event
// after it.
func (p *Provider) EventChannel() <-chan of.Event { return p.events }

// Init starts the events. OpenFeature calls it.
func (p *Provider) Init(of.EvaluationContext) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stop == nil {
		ctx, stop := context.WithCancel(context.Background())
		snapshot := p.source.Snapshot()
		p.stop = stop
		p.watching.Go(func() { p.watch(ctx, snapshot) })
		p.watching.Go(func() { p.watchStatus(ctx) })
	}
	return nil
}

// Shutdown ends the events. OpenFeature calls it.
func (p *Provider) Shutdown() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stop != nil {
		p.stop()
		p.stop = nil
		p.watching.Wait()
	}
}

// BooleanEvaluation evaluates a flag of booleans.
func (p *Provider) BooleanEvaluation(ctx context.Context, key string, fallback bool, user of.FlattenedContext) of.BoolResolutionDetail {
	return p.evaluate(ctx, key, fallback, user)
}

// StringEvaluation evaluates a flag of strings.
func (p *Provider) StringEvaluation(ctx context.Context, key, fallback string, user of.FlattenedContext) of.StringResolutionDetail {
	return p.evaluate(ctx, key, fallback, user)
}

// IntEvaluation evaluates a flag of whole numbers, without rounding.
func (p *Provider) IntEvaluation(ctx context.Context, key string, fallback int64, user of.FlattenedContext) of.IntResolutionDetail {
	return p.evaluate(ctx, key, fallback, user)
}

// FloatEvaluation evaluates a flag of numbers. An integer that a float64 would round is a type mismatch.
func (p *Provider) FloatEvaluation(ctx context.Context, key string, fallback float64, user of.FlattenedContext) of.FloatResolutionDetail {
	return p.evaluate(ctx, key, fallback, user)
}

// ObjectEvaluation returns a new map[string]any or []any. A number in it is a float64, or a json.Number if it is an
// integer that a float64 would round.
func (p *Provider) ObjectEvaluation(ctx context.Context, key string, fallback any, user of.FlattenedContext) of.InterfaceResolutionDetail {
	return p.evaluate(ctx, key, fallback, user)
}

func (p *Provider) evaluate[T any](ctx context.Context, key string, fallback T, user of.FlattenedContext) of.GenericResolutionDetail[T] {
	details := p.source.Details(ctx, key, user, fallback)
	result := of.GenericResolutionDetail[T]{Value: details.Value}
	result.Variant, result.Reason, result.FlagMetadata = details.Variant, of.Reason(details.Reason), details.Metadata
	if details.Err != nil {
		result.ResolutionError = resolutionError(details.Err)
	}
	return result
}

func resolutionError(err error) of.ResolutionError {
	switch {
	case errors.Is(err, guardian.ErrNotFound):
		return of.NewFlagNotFoundResolutionError(err.Error())
	case errors.Is(err, guardian.ErrFlagType):
		return of.NewTypeMismatchResolutionError(err.Error())
	case errors.Is(err, guardian.ErrFlagContext):
		return of.NewInvalidContextResolutionError(err.Error())
	}
	return of.NewGeneralResolutionError(err.Error())
}

func (p *Provider) watch(ctx context.Context, seen *guardian.Snapshot) {
	for {
		next, err := p.source.Next(ctx, seen)
		if err != nil {
			return
		}
		event := of.Event{EventType: of.ProviderConfigChange}
		event.FlagChanges, seen = next.ChangedKeys(seen), next
		p.emit(ctx, event)
	}
}

func (p *Provider) emit(ctx context.Context, event of.Event) {
	event.ProviderName = providerName
	select {
	case p.events <- event:
	case <-ctx.Done():
	}
}
