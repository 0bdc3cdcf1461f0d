// Flagspeed times the evaluation of flags. sdks/conformance/README.md has its protocol.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/open-feature/go-sdk/openfeature"

	"guardian.example/guardian"
	"guardian.example/guardian/flags"
)

// A contender evaluates a flag for the user with an index.
type contender func(key string, user int) bool

func main() {
	folder := os.Args[1]
	var users []map[string]any
	check(json.Unmarshal(must(os.ReadFile(filepath.Join(folder, "contexts.json"))), &users))
	client := must(guardian.Open(context.Background(), guardian.Service("flag-speed")))
	defer client.Close()

	contenders := map[string]contender{
		"direct":       direct(client.Flags(), users),
		"openfeature":  throughOpenFeature(flags.NewProvider(client), users),
		"no-op":        throughOpenFeature(openfeature.NoopProvider{}, users),
		"launchdarkly": launchDarkly(filepath.Join(folder, "launchdarkly.json"), users),
		"unleash":      unleashClient(filepath.Join(folder, "unleash.json"), users),
	}
	fmt.Println("direct openfeature no-op launchdarkly unleash threads")
	for {
		var name, key string
		var passes, threads int
		_, err := fmt.Scanln(&name, &key, &passes, &threads)
		if err == io.EOF {
			return
		}
		check(err)
		fmt.Println(measure(contenders[name], key, len(users), passes, threads))
	}
}

func measure(isOn contender, key string, users, passes, threads int) (cpuNS, wallNS, checksum int64) {
	runtime.GC() // No contender pays for the garbage of another.
	var total atomic.Int64
	var callers sync.WaitGroup
	cpuBefore, began := cpuTimeNS(), time.Now()
	for range threads {
		callers.Go(func() {
			sum := 0
			for range passes {
				for user := range users {
					if isOn(key, user) {
						sum += user + 1
					}
				}
			}
			total.Add(int64(sum))
		})
	}
	callers.Wait()
	return cpuTimeNS() - cpuBefore, time.Since(began).Nanoseconds(), total.Load()
}

func cpuTimeNS() int64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return usage.Utime.Nano() + usage.Stime.Nano()
}

func direct(source *guardian.FlagSource, users []map[string]any) contender {
	ctx := context.Background()
	return func(key string, user int) bool { return source.IsOn(ctx, key, users[user]) }
}

func throughOpenFeature(provider openfeature.FeatureProvider, users []map[string]any) contender {
	domain := provider.Metadata().Name
	check(openfeature.SetNamedProviderAndWait(domain, provider))
	contexts := make([]openfeature.EvaluationContext, len(users))
	for i, user := range users {
		contexts[i] = openfeature.NewEvaluationContext(describe(user))
	}
	ctx, client := context.Background(), openfeature.NewClient(domain)
	return func(key string, user int) bool { return client.Boolean(ctx, key, false, contexts[user]) }
}

func describe(user map[string]any) (key string, attributes map[string]any) {
	attributes = maps.Clone(user)
	delete(attributes, openfeature.TargetingKey)
	return user[openfeature.TargetingKey].(string), attributes
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
