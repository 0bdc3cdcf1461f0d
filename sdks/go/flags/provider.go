// Package flags is an OpenFeature provider that evaluates Guardian's feature flags in the process.
//
//	err := openfeature.SetProviderAndWait(flags.NewProvider(g))
//
// It reads the client's snapshot, so flags cost no request, survive an outage and take part in rollouts. The results
// are those of the server's OFREP endpoint. A config that is no flag is a static flag whose value is its document.
//
// Flags stay current while the application refuses another config. A failed evaluation is a bad event of the signal "flags".
//
// Evaluate with the context of the request or the job. A rollout then also stops if only the users of one variant fail.
package flags

import (
	"context"
	"errors"
	"maps"
	"sync"

	of "github.com/open-feature/go-sdk/openfeature"

	"guardian.example/guardian"
)

const providerName = "guardian"

// A Provider evaluates the flags of one client. Its shutdown does not close the client.
type Provider struct {
	source *guardian.FlagSource
	parsed sync.Map // a *flag for each key that was evaluated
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
	registerOperators()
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
	return evaluate(ctx, p, key, fallback, user, as[bool])
}

// StringEvaluation evaluates a flag of strings.
func (p *Provider) StringEvaluation(ctx context.Context, key, fallback string, user of.FlattenedContext) of.StringResolutionDetail {
	return evaluate(ctx, p, key, fallback, user, as[string])
}

// IntEvaluation evaluates a flag of whole numbers, without rounding.
func (p *Provider) IntEvaluation(ctx context.Context, key string, fallback int64, user of.FlattenedContext) of.IntResolutionDetail {
	return evaluate(ctx, p, key, fallback, user, asInt)
}

// FloatEvaluation evaluates a flag of numbers. An integer that a float64 would round is a type mismatch.
func (p *Provider) FloatEvaluation(ctx context.Context, key string, fallback float64, user of.FlattenedContext) of.FloatResolutionDetail {
	return evaluate(ctx, p, key, fallback, user, asFloat)
}

// ObjectEvaluation returns a new map[string]any or []any. A number in it is a float64, or a json.Number if it is an
// integer that a float64 would round.
func (p *Provider) ObjectEvaluation(ctx context.Context, key string, fallback any, user of.FlattenedContext) of.InterfaceResolutionDetail {
	return evaluate(ctx, p, key, fallback, user, asObject)
}

func evaluate[T any](ctx context.Context, p *Provider, key string, fallback T, user of.FlattenedContext, convert func(any) (T, bool)) of.GenericResolutionDetail[T] {
	result := of.GenericResolutionDetail[T]{Value: fallback}
	fail := func(cause of.ResolutionError) of.GenericResolutionDetail[T] {
		p.source.Observe(false)
		result.Reason, result.ResolutionError = of.ErrorReason, cause
		return result
	}
	f, err := p.flag(key)
	if errors.Is(err, guardian.ErrNotFound) {
		return fail(of.NewFlagNotFoundResolutionError(err.Error()))
	}
	if err != nil {
		return fail(of.NewGeneralResolutionError(err.Error()))
	}
	result.FlagMetadata = maps.Clone(f.Metadata)
	variant, reason, err := f.choose(key, user)
	if errors.Is(err, errContext) {
		return fail(of.NewInvalidContextResolutionError(err.Error()))
	}
	if err != nil {
		return fail(of.NewGeneralResolutionError(err.Error()))
	}
	if variant != nil {
		value, ok := convert(f.Variants[*variant].value)
		if !ok {
			return fail(of.NewTypeMismatchResolutionError("the value of " + key + " has another type"))
		}
		result.Value, result.Variant = value, *variant
		p.source.NoteVariant(ctx, key, *variant)
	}
	result.Reason = reason
	p.source.Observe(true)
	return result
}

// flag returns the newest flag. It parses a document only when that has changed.
func (p *Provider) flag(key string) (*flag, error) {
	config, err := p.source.Snapshot().Config(key)
	if err != nil {
		return nil, err
	}
	if known, ok := p.parsed.Load(key); ok && known.(*flag).source == config {
		return known.(*flag), nil
	}
	f, err := parseFlag(config)
	if err == nil {
		p.parsed.Store(key, f)
	}
	return f, err
}

func (p *Provider) watch(ctx context.Context, seen *guardian.Snapshot) {
	for {
		next, err := p.source.Next(ctx, seen)
		if err != nil {
			return
		}
		event := of.Event{EventType: of.ProviderConfigChange}
		event.FlagChanges, seen = next.ChangedKeys(seen), next
		for _, key := range event.FlagChanges {
			p.parsed.Delete(key)
		}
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
