// The commands "job" and "serve".

package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"
)

func (a *application) runJobs(c *command) {
	released := a.nextRelease()
	run := a.client.Job
	if c.Name != "" {
		run = func(job func() error) error {
			return a.client.NamedJob(context.Background(), c.Name, func(context.Context) error { return job() })
		}
	}

	var begun sync.WaitGroup
	for range c.Count {
		switch c.Outcome {
		case "ok":
			run(func() error { return nil })
		case "fail":
			run(func() error { return errors.New("failed") })
		case "hang":
			begun.Add(1)
			go run(func() error {
				begun.Done()
				<-released
				return nil
			})
		}
	}
	begun.Wait()
}

func (a *application) serve(c *command) (port int, err error) {
	if time.Duration(c.SlowAfterMS)*time.Millisecond != a.slowAfter {
		return 0, errors.New("slow_after_ms differs from that of open")
	}

	mux := http.NewServeMux()
	mux.HandleFunc("/status/{status}", func(w http.ResponseWriter, r *http.Request) {
		status, _ := strconv.Atoi(r.PathValue("status"))
		w.WriteHeader(status)
	})
	mux.HandleFunc("/throw", func(http.ResponseWriter, *http.Request) { panic("thrown") })
	mux.HandleFunc("/cut", func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, "x")
		w.(http.Flusher).Flush()
		panic("thrown")
	})
	mux.HandleFunc("/hang", func(http.ResponseWriter, *http.Request) { <-a.nextRelease() })
	mux.HandleFunc("/flag/{key}", func(w http.ResponseWriter, r *http.Request) {
		if a.isOn(r, c.Client) {
			w.WriteHeader(http.StatusInternalServerError)
		}
	})
	// The copy hides the patterns from the middleware, so that the routes come from segments.
	withoutRouter := func(w http.ResponseWriter, r *http.Request) { mux.ServeHTTP(w, r.WithContext(r.Context())) }

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	go http.Serve(listener, a.client.Middleware(http.HandlerFunc(withoutRouter)))
	return listener.Addr().(*net.TCPAddr).Port, nil
}

func (a *application) nextRelease() <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.released
}
