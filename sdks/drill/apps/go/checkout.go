// What each action of the config does to a request. Nothing here knows Guardian.

package main

import (
	"fmt"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	slowResponse = 300 * time.Millisecond
	cacheWarmUp  = 90 * time.Second
	// All instances of a case have one working folder. This file stands for a lock in their database.
	lockFile = "database.lock"
	lockTime = 2 * time.Second
)

type checkout struct {
	limits    func() limits
	damaged   atomic.Bool
	emptying  sync.Once
	emptiedAt time.Time
}

func (c *checkout) answer(w http.ResponseWriter, _ *http.Request) {
	current := c.limits()
	status := http.StatusOK
	switch current.Action {
	case "fail":
		status = http.StatusInternalServerError
	case "fail-often":
		if rand.IntN(100) < 55 {
			status = http.StatusInternalServerError
		}
	case "deny":
		status = http.StatusForbidden
	case "hang":
		select {}
	case "slow":
		time.Sleep(slowResponse)
	case "empty-cache":
		c.emptying.Do(func() { c.emptiedAt = time.Now() })
		if time.Since(c.emptiedAt) < cacheWarmUp {
			time.Sleep(slowResponse)
		}
	case "cut":
		w.Header().Set("Content-Length", "100")
		fmt.Fprint(w, current.Label)
		http.NewResponseController(w).Flush()
		panic("the template is broken")
	case "damage":
		c.damaged.Store(true)
	case "lock":
		if err := os.WriteFile(lockFile, []byte("locked"), 0o600); err != nil {
			log.Print(err)
		}
	}

	if c.damaged.Load() || databaseIsLocked() {
		status = http.StatusInternalServerError
	}
	w.WriteHeader(status)
	fmt.Fprint(w, current.Label)
}

// page answers the callers of a small fleet, and fails one in a hundred with any config.
func (c *checkout) page(w http.ResponseWriter, r *http.Request) {
	current := c.limits()
	w.Header().Set("Label", current.Label)
	switch {
	case rand.IntN(100) == 0:
		w.WriteHeader(http.StatusServiceUnavailable)
	case current.Action == "break-checkout" && r.URL.Path == "/checkout":
		w.WriteHeader(http.StatusInternalServerError)
	}
}

// announce tells the load balancer which paths this instance serves.
func (c *checkout) announce(w http.ResponseWriter, _ *http.Request) {
	if c.limits().Action != "withdraw" {
		fmt.Fprint(w, "/")
	}
}

func databaseIsLocked() bool {
	lock, err := os.Stat(lockFile)
	return err == nil && time.Since(lock.ModTime()) < lockTime
}
