// Evaluates flags with the evaluator of flagd.
//
// Standard input is {"flags": {KEY: DEFINITION}, "contexts": [CONTEXT]}. Standard output is an array with an object for
// each context, which has the result of each flag.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"

	"github.com/open-feature/flagd/core/pkg/evaluator"
	"github.com/open-feature/flagd/core/pkg/logger"
	"github.com/open-feature/flagd/core/pkg/store"
	"github.com/open-feature/flagd/core/pkg/sync"
)

type result struct {
	Value   any    `json:"value"`
	Variant string `json:"variant"`
	Reason  string `json:"reason"`
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	var input struct {
		Flags    map[string]json.RawMessage `json:"flags"`
		Contexts []map[string]any           `json:"contexts"`
	}
	must(json.NewDecoder(os.Stdin).Decode(&input))
	definitions, err := json.Marshal(map[string]any{"flags": input.Flags})
	must(err)

	silent := logger.NewLogger(nil, false)
	flags, err := store.NewStore(silent, []string{"stdin"})
	must(err)
	flagd := evaluator.NewJSON(silent, flags)
	must(flagd.SetState(sync.DataSync{FlagData: string(definitions), Source: "stdin"}))

	var all []map[string]result
	for _, user := range input.Contexts {
		results := map[string]result{}
		for key := range input.Flags {
			resolved := flagd.ResolveAsAnyValue(context.Background(), "", key, user)
			results[key] = result{resolved.Value, resolved.Variant, resolved.Reason}
		}
		all = append(all, results)
	}
	must(json.NewEncoder(os.Stdout).Encode(all))
}
