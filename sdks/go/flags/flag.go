// Chooses the variant of one flag, with flagd's JsonLogic library and operators. flagd's resolver is not used, because
// it parses the rule at each evaluation and rounds large integers.

package flags

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"sync"
	"time"

	"github.com/diegoholiveira/jsonlogic/v3"
	"github.com/open-feature/flagd/core/pkg/evaluator"
	"github.com/open-feature/flagd/core/pkg/logger"
	of "github.com/open-feature/go-sdk/openfeature"

	"guardian.example/guardian"
)

var errContext = errors.New("invalid context")

// registerOperators adds flagd's operators to the JsonLogic library, which creating a resolver does.
var registerOperators = sync.OnceFunc(func() { evaluator.NewResolver(nil, logger.NewLogger(nil, false), nil) })

type flag struct {
	State          string
	Variants       map[string]exactValue
	DefaultVariant *string
	Targeting      any
	Metadata       of.FlagMetadata

	source guardian.Config
}

func parseFlag(config guardian.Config) (*flag, error) {
	f, definition := &flag{source: config}, config.JSON
	if !config.IsFlag {
		definition = `{"defaultVariant": "static", "variants": {"static": ` + config.JSON + `}}`
	}
	if json.Unmarshal([]byte(definition), f) != nil {
		return nil, errors.New("the flag does not parse")
	}
	if rule, ok := f.Targeting.(map[string]any); ok && len(rule) == 0 {
		f.Targeting = nil
	}
	return f, nil
}

// choose returns a nil variant if the default in the application's code applies. Errors quote nothing of the rule,
// which may have secret values.
func (f *flag) choose(key string, user of.FlattenedContext) (*string, of.Reason, error) {
	switch {
	case f.State == "DISABLED":
		return nil, of.DisabledReason, nil
	case f.Targeting == nil && f.DefaultVariant == nil:
		return nil, of.DefaultReason, nil
	case f.Targeting == nil:
		return f.DefaultVariant, of.StaticReason, nil
	}
	data, err := ruleData(key, user)
	if err != nil {
		return nil, "", fmt.Errorf("%w: %w", errContext, err)
	}
	outcome, err := jsonlogic.ApplyInterface(f.Targeting, data)
	if err != nil {
		return nil, "", fmt.Errorf("an operator in the rule of %s cannot convert an operand", key)
	}
	name, isName := outcome.(string)
	switch outcome := outcome.(type) {
	case nil:
		return f.DefaultVariant, of.DefaultReason, nil
	case bool:
		name, isName = strconv.FormatBool(outcome), true
	case float64:
		name, isName = strconv.FormatFloat(outcome, 'f', -1, 64), true
	}
	if _, exists := f.Variants[name]; !exists || !isName {
		return nil, "", fmt.Errorf("the rule of %s returned something that is no variant", key)
	}
	return &name, of.TargetingMatchReason, nil
}

// ruleData returns the context as the server would get it in JSON.
func ruleData(key string, user of.FlattenedContext) (map[string]any, error) {
	data := maps.Collect(maps.All(user))
	for name, attribute := range data {
		switch attribute.(type) {
		case nil, bool, float64, string:
			continue
		}
		text, err := json.Marshal(attribute)
		if err != nil {
			return nil, err
		}
		var plain any
		if err := json.Unmarshal(text, &plain); err != nil {
			return nil, err
		}
		data[name] = plain
	}
	if _, ok := data[of.TargetingKey].(string); !ok && data[of.TargetingKey] != nil {
		return nil, errors.New("targetingKey must be a string")
	}
	data["$flagd"] = map[string]any{"flagKey": key, "timestamp": float64(time.Now().Unix())}
	return data, nil
}
