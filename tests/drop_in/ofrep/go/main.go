// Evaluates flags with the OFREP provider for Go. check_providers.py describes the output.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/open-feature/go-sdk-contrib/providers/ofrep"
	"github.com/open-feature/go-sdk/openfeature"
)

// The error of an evaluation is also in its details.
func show[T any](found openfeature.GenericEvaluationDetails[T], _ error) {
	value, err := json.Marshal(found.Value)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("result", found.FlagKey, string(value), found.Reason, found.ErrorCode)
}

func main() {
	provider := ofrep.NewProvider(os.Getenv("OFREP_URL"), ofrep.WithBearerToken(os.Getenv("GUARDIAN_KEY")))
	if err := openfeature.SetProviderAndWait(provider); err != nil {
		log.Fatal(err)
	}
	ctx, flags := context.Background(), openfeature.NewDefaultClient()
	user := openfeature.NewEvaluationContext("user-1", map[string]any{"plan": "pro"})

	show(flags.BooleanValueDetails(ctx, "switch", false, user))
	show(flags.IntValueDetails(ctx, "count", 0, user))
	show(flags.FloatValueDetails(ctx, "ratio", 0, user))
	show(flags.ObjectValueDetails(ctx, "limits", map[string]any{}, user))
	show(flags.StringValueDetails(ctx, "off", "code", user))
	show(flags.StringValueDetails(ctx, "absent", "code", user))
	for range time.Tick(200 * time.Millisecond) {
		found, err := flags.StringValueDetails(ctx, "checkout/banner", "code", user)
		if found.ErrorCode == openfeature.GeneralCode {
			fmt.Println("error", err)
		} else {
			fmt.Println("value", found.Value)
		}
	}
}
