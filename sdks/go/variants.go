// Ties the evaluation of a flag to the request or job in whose context it happens.

package guardian

import (
	"context"
	"sync/atomic"
)

const maxFlagsPerCall = 4

// NoteVariant makes the request or job of ctx also count under the variant that it has got, if the flag is a candidate
// or has changed in the last 15 minutes. It is for an adapter that has its own evaluator.
func (f *FlagSource) NoteVariant(ctx context.Context, flag, variant string) {
	f.client.routes.noteVariant(ctx, flag, variant)
}

func (r *routeCounter) noteVariant(ctx context.Context, flag, variant string) {
	watches := r.watches.Load()
	if watches == nil || ctx == nil || variant == "" {
		return
	}
	end, isListed := watches.ends[flag]
	if !isListed {
		return
	}
	// The clock is the dearest part, and only the first evaluation of a call needs it.
	for set := r.variantsIn(ctx); set != nil; set = set.outer {
		if set.hasRoomFor(flag) && r.now() < end {
			set.add(flag, variant)
		}
	}
}

type flagVariant struct{ flag, variant string }

// A variantSet is atomic, because a handler may give its context to other goroutines.
type variantSet struct {
	outer  *variantSet                                  // that of the call within which a job runs
	chosen [maxFlagsPerCall]atomic.Pointer[flagVariant] // fills from the start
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

func (s *variantSet) hasRoomFor(flag string) bool {
	for i := range s.chosen {
		if chosen := s.chosen[i].Load(); chosen == nil || chosen.flag == flag {
			return chosen == nil
		}
	}
	return false
}

func (s *variantSet) add(flag, variant string) {
	chosen := &flagVariant{flag: flag, variant: printable(variant, maxVariantBytes)}
	for i := range s.chosen {
		if s.chosen[i].CompareAndSwap(nil, chosen) || s.chosen[i].Load().flag == flag {
			return
		}
	}
}

// all is an iterator. The set may be nil.
func (s *variantSet) all(yield func(flagVariant) bool) {
	for i := 0; s != nil && i < len(s.chosen); i++ {
		if chosen := s.chosen[i].Load(); chosen == nil || !yield(*chosen) {
			return
		}
	}
}
