// Checkout is the drill's service on net/http. Its config says which harm it does.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/open-feature/go-sdk/openfeature"
	"guardian.example/guardian"
	"guardian.example/guardian/flags"
)

type limits struct {
	Label  string `json:"label"`
	Action string `json:"action"`
}

type banner struct {
	Text string `json:"text"`
}

type pool struct {
	Size uint `json:"size"`
}

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	g, err := guardian.Open(ctx, guardian.Service(os.Getenv("SERVICE")), guardian.Prefix("checkout."))
	if err != nil {
		return err
	}
	defer g.Close()
	current, err := guardian.Bind[limits](g, "checkout.limits")
	if err != nil {
		return err
	}
	mux, err := routes(g)
	if err != nil {
		return err
	}
	shop := &checkout{limits: current.Get}
	mux.HandleFunc("GET /{$}", shop.answer)
	mux.HandleFunc("GET /routes", shop.announce)
	for _, pattern := range []string{"GET /products", "GET /products/{number}", "POST /checkout"} {
		mux.HandleFunc(pattern, shop.page)
	}

	// A job is submitted beside the middleware, so that only the job timer counts it.
	outer := http.NewServeMux()
	outer.Handle("/", g.Middleware(mux))
	outer.HandleFunc("GET /job", func(w http.ResponseWriter, _ *http.Request) {
		if err := g.Job(longJob); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	go func() { log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), outer)) }()

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Second):
		}
		switch current.Get().Action {
		case "crash":
			panic("there are no shards")
		case "exit":
			return errors.New("there are no shards")
		case "spin":
			for current.Get().Action == "spin" && ctx.Err() == nil {
			}
		}
	}
}

// routes has the paths that do not depend on checkout.limits.
func routes(g *guardian.Client) (*http.ServeMux, error) {
	greeting, err := guardian.Bind[banner](g, "checkout.banner")
	if err != nil {
		return nil, err
	}
	connections, err := guardian.AtStart[pool](g, "checkout.pool")
	if err != nil {
		return nil, err
	}
	if err := openfeature.SetProviderAndWait(flags.NewProvider(g)); err != nil {
		return nil, err
	}
	features := openfeature.NewDefaultClient()

	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /readyz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /poll", func(http.ResponseWriter, *http.Request) { time.Sleep(45 * time.Second) })
	mux.HandleFunc("GET /banner", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, greeting.Get().Text) })
	mux.HandleFunc("GET /pool", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, connections.Size) })
	mux.HandleFunc("GET /flag", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, features.Boolean(r.Context(), "checkout.new", false, openfeature.EvaluationContext{}))
	})
	return mux, nil
}

func longJob() error {
	time.Sleep(10 * time.Minute)
	return nil
}
