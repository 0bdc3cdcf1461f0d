// Checkout is a small web service whose limits come from Guardian. It listens on 127.0.0.1:$PORT.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"guardian.example/guardian"
)

// Limits is the document of checkout.limits.
type Limits struct {
	MaxItems  int    `json:"max_items"`
	Currency  string `json:"currency"`
	TimeoutMS int    `json:"timeout_ms"`
}

// Validate runs for each change. An error stops its rollout.
func (l Limits) Validate() error {
	if l.MaxItems < 1 {
		return errors.New("max_items must be at least 1")
	}
	return nil
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	g, err := guardian.Open(ctx, guardian.Service("checkout-go"), guardian.Prefix("checkout."))
	if err != nil {
		log.Fatal(err)
	}
	defer g.Close()
	limits, err := guardian.Bind[Limits](g, "checkout.limits")
	if err != nil {
		log.Panic(err) // unlike log.Fatal, this lets Close report a crash
	}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		current := limits.Get()
		if err := callBackend(time.Duration(current.TimeoutMS) * time.Millisecond); err != nil {
			http.Error(w, err.Error(), http.StatusGatewayTimeout)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(current)
	})
	if err := serve(ctx, g.Middleware(mux)); err != nil {
		log.Panic(err)
	}
}

// callBackend pretends a request that needs 20 ms.
func callBackend(timeout time.Duration) error {
	const needed = 20 * time.Millisecond
	time.Sleep(min(timeout, needed))
	if timeout < needed {
		return errors.New("the backend timed out")
	}
	return nil
}

// serve answers requests until ctx ends, and then lets the last ones finish.
func serve(ctx context.Context, handler http.Handler) error {
	const patience = 10 * time.Second
	address := "127.0.0.1:" + cmp.Or(os.Getenv("PORT"), "3000")
	server := &http.Server{Addr: address, Handler: handler, ReadHeaderTimeout: patience}
	failed := make(chan error, 1)
	go func() { failed <- server.ListenAndServe() }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		draining, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if err := server.Shutdown(draining); err != nil {
			log.Println("some requests did not finish:", err)
		}
		return nil
	}
}
