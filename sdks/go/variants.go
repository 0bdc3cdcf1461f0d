// Ties the evaluation of a flag to the request or job in whose context it happens.

package guardian

import (
	"context"
	"slices"
	"sync"
)

const maxFlagsPerCall = 4

// NoteVariant makes the request or job of ctx also count under the variant that it has got, if the flag is a candidate
// or has changed in the last 15 minutes.
func (f *FlagSource) NoteVariant(ctx context.Context, flag, variant string) {
	routes := f.client.routes
	if !routes.watchesFlags() || ctx == nil || variant == "" {
		return
	}
	if set := routes.variantsIn(ctx); set != nil && routes.isWatched(flag) {
		for ; set != nil; set = set.outer {
			set.add(flag, variant)
		}
	}
}

type flagVariant struct{ flag, variant string }

// A variantSet has a lock, because a handler may give its context to other goroutines.
type variantSet struct {
	outer *variantSet // that of the call within which a job runs

	mu     sync.Mutex
	chosen []flagVariant // only grows
}

// A variantsKey keeps the calls of several clients apart.
type variantsKey struct{ routes *routeCounter }

func (r *routeCounter) variantsIn(ctx context.Context) *variantSet {
	set, _ := ctx.Value(variantsKey{r}).(*variantSet)
	return set
}

// collectVariants returns ctx itself and nil while no flag is watched.
func (r *routeCounter) collectVariants(ctx context.Context) (context.Context, *variantSet) {
	if !r.watchesFlags() {
		return ctx, nil
	}
	set := &variantSet{outer: r.variantsIn(ctx)}
	return context.WithValue(ctx, variantsKey{r}, set), set
}

func (s *variantSet) add(flag, variant string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isKnown := slices.ContainsFunc(s.chosen, func(chosen flagVariant) bool { return chosen.flag == flag })
	if !isKnown && len(s.chosen) < maxFlagsPerCall {
		s.chosen = append(s.chosen, flagVariant{flag: flag, variant: printable(variant, maxVariantBytes)})
	}
}

func (s *variantSet) list() []flagVariant {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.chosen
}
