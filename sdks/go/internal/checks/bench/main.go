// Bench compares a read of a bound value with that of a field behind an atomic pointer, in alternating turns.
// It also measures the middleware around an empty handler.
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"guardian.example/guardian"
)

const turns, reads = 501, 200_000

type limits struct {
	MaxItems  int
	Currency  string
	TimeoutMS int
}

func main() {
	fake, err := guardian.NewFake(map[string]any{"limits": limits{MaxItems: 1}})
	if err != nil {
		log.Fatal(err)
	}
	bound, err := guardian.Bind[limits](fake.Client, "limits")
	if err != nil {
		log.Fatal(err)
	}
	var plain atomic.Pointer[limits]
	plain.Store(&limits{MaxItems: 1})
	var boundTimes, plainTimes []float64
	for range turns {
		boundTimes = append(boundTimes, nanosPerRead(func() int { return readBound(bound) }))
		plainTimes = append(plainTimes, nanosPerRead(func() int { return readPlain(&plain) }))
	}
	allocations := testing.AllocsPerRun(1000, func() { bound.Get() })
	fmt.Printf("go: a read makes %.0f allocations and takes %.2f ns, %.1f times a plain field (%.2f ns)\n",
		allocations, median(boundTimes), median(boundTimes)/median(plainTimes), median(plainTimes))
	measureMiddleware(fake.Client)
}

func measureMiddleware(client *guardian.Client) {
	const requests = 2000
	handler := client.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusOK) }))
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	request := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
	request.Header.Set("User-Agent", "Go-http-client/1.1")
	response := httptest.NewRecorder()

	var times []float64
	for range turns {
		began := time.Now()
		for range requests {
			handler.ServeHTTP(response, request)
		}
		times = append(times, float64(time.Since(began))/requests)
	}
	fmt.Printf("go: the middleware takes %.0f ns for a request\n", median(times))
}

//go:noinline
func readBound(bound *guardian.Value[limits]) (sum int) {
	for range reads {
		sum += bound.Get().MaxItems
	}
	return sum
}

//go:noinline
func readPlain(plain *atomic.Pointer[limits]) (sum int) {
	for range reads {
		sum += plain.Load().MaxItems
	}
	return sum
}

func nanosPerRead(turn func() int) float64 {
	began := time.Now()
	count := turn()
	return float64(time.Since(began)) / float64(count)
}

func median(times []float64) float64 { return slices.Sorted(slices.Values(times))[len(times)/2] }
