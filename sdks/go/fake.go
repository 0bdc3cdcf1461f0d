// A client for the tests of an application.

package guardian

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
)

// A Fake is a [Client] whose documents come from a test. It uses no server, no variable and no file.
type Fake struct {
	*Client
	setting sync.Mutex
}

// NewFake returns a fake with these documents, by key. A document is a value for [json.Marshal], such as a struct or a
// [json.RawMessage], or else a [Config], which can be a flag. Options for the connection have no effect.
func NewFake(documents map[string]any, options ...Option) (*Fake, error) {
	f := &Fake{Client: newClient(options)}
	if err := f.change(documents); err != nil {
		f.Close()
		return nil, err
	}
	f.startHealthChecks()
	return f, nil
}

// Set changes a document, and returns after the change was tried. If the application refuses it, the error has a
// [*ConfigError], and the next change starts from the old document. A callback must not call Set.
func (f *Fake) Set(key string, document any) error {
	return f.change(map[string]any{key: document})
}

func (f *Fake) change(documents map[string]any) error {
	changes := configSet{}
	for key, value := range documents {
		c := &config{Key: key}
		if given, ok := value.(Config); ok {
			value = json.RawMessage(given.JSON)
			if given.IsFlag {
				c.Schema = flagSchema
			}
		}
		content, err := json.Marshal(value)
		if err != nil {
			return fmt.Errorf("guardian: %s: %w", key, err)
		}
		c.Content, changes[key] = document(content), c
	}
	f.setting.Lock()
	defer f.setting.Unlock()
	f.update(func() {
		stable := f.ledger.accepted.stable.with(changes)
		f.submitLocked(&state{revision: f.work.revision + 1, stable: stable, source: SourceCluster})
	})
	if err := f.awaitAttempt(f.ctx); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.work.done < f.work.wanted && f.ctx.Err() != nil {
		return ErrClosed
	}
	var refusals []error
	for _, refusal := range f.ledger.refusals {
		refusals = append(refusals, refusal)
	}
	return errors.Join(refusals...)
}
