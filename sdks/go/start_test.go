package guardian

import (
	"context"
	"errors"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheDeadlineOfTheCallerLeavesTimeForAStaleRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		equal(t, timeBeforeStaleRead(ctx, 5*time.Second), 3*time.Second)
		equal(t, timeBeforeStaleRead(ctx, time.Second), time.Second)
	})
}

func TestADefaultForTheStartNeedsARestartOnceTheConfigExists(t *testing.T) {
	f := newFake(t)
	value, err := AtStartOr[count](f.Client, "c", 7)
	check(t, err)
	equal(t, value, 7)
	f.update(func() { equal(t, len(f.keysNeedingRestartLocked()), 0) })
	equal(t, errors.Is(f.Set("c", -1), errNegative), true)
	check(t, f.Set("c", 1))
	f.update(func() { equal(t, f.keysNeedingRestartLocked(), []string{"c"}) })
}

func TestADefaultHidesNoUnreadableConfigInTheCache(t *testing.T) {
	options := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		io.WriteString(w, "event: state\nid: 5\n"+`data: {"revision":5,"full":true,"errors":[{"key":"a","detail":"no"}]}`+"\n\n")
	})
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	for _, ctx := range []context.Context{t.Context(), expired} {
		c, err := Open(ctx, append(options, MaxAge(time.Hour))...)
		check(t, err)
		equal(t, c.Status().Source == SourceCache, ctx == expired)
		_, err = BindOr(c, "a", 7)
		equal(t, err != nil, true)
		c.Close()
	}
}

func TestFlagsAreStaleOnlyAfterALongOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, began := newFake(t), time.Now()
		go func() {
			for _, isHeard := range []bool{false, true, false, false, true} {
				time.Sleep(4 * time.Second)
				f.update(func() { f.noteLeaderLocked(isHeard) })
			}
		}()
		check(t, f.Flags().AwaitStale(t.Context()))
		equal(t, time.Since(began), 17*time.Second)
		check(t, f.Flags().AwaitCurrent(t.Context()))
		equal(t, time.Since(began), 20*time.Second)
	})
}
