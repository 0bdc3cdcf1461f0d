// The immutable states that the cluster sends, and their assembly from events. See docs/state-stream.md.

package guardian

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
)

// A document is compact JSON.
type document string

// noDocument stands for a config that does not exist. It is no JSON, so it differs from every document.
const noDocument document = "missing"

func (d document) MarshalJSON() ([]byte, error) { return []byte(d), nil }

func (d *document) UnmarshalJSON(data []byte) error {
	var compact bytes.Buffer
	err := json.Compact(&compact, data)
	*d = document(compact.String())
	return err
}

type config struct {
	Key     string    `json:"key"`
	Content document  `json:"content,omitzero"`
	Secrets []string  `json:"secrets,omitempty"` // JSON Pointers
	Schema  schemaRef `json:"schema,omitzero"`

	prepared atomic.Pointer[preparedFlag] // nil until this version is evaluated
}

type schemaRef struct {
	Name    string `json:"name"`
	Version uint64 `json:"version"`
}

// flagSchema is built in. A project's own schema of this name has a version.
var flagSchema = schemaRef{Name: "guardian.flag"}

func (c *config) valid() bool { return c != nil && c.Key != "" && c.Content != "" }

func (c *config) isFlag() bool { return c != nil && c.Schema == flagSchema }

func (c *config) has(content document) bool {
	if c == nil {
		return content == noDocument
	}
	return c.Content == content
}

func (c *config) equal(other *config) bool {
	return c == other || c != nil && other != nil &&
		c.Content == other.Content && c.Schema == other.Schema && slices.Equal(c.Secrets, other.Secrets)
}

// A configSet has configs by key. In the changes of a candidate, nil deletes a config.
type configSet map[string]*config

func (s configSet) equal(other configSet) bool { return maps.EqualFunc(s, other, (*config).equal) }

func (s configSet) with(changes configSet) configSet {
	result := make(configSet, len(s))
	maps.Copy(result, s)
	for key, c := range changes {
		if result[key] = c; c == nil {
			delete(result, key)
		}
	}
	return result
}

// share replaces each config by its equal in known, so that it takes memory once and compares by its address.
func (s configSet) share(known configSet) {
	for key, c := range s {
		if c.equal(known[key]) {
			s[key] = known[key]
		}
	}
}

func (s configSet) differingKeys(other configSet) []string {
	var keys []string
	for key := range s.with(other) {
		if !s[key].equal(other[key]) {
			keys = append(keys, key)
		}
	}
	return keys
}

type state struct {
	revision   uint64
	stable     configSet
	errors     map[string]string // why a key has no current document
	candidates map[uint64]*delta
	source     Source
	cutOff     bool // the candidates were dropped after a refusal, and may return
	// flagsRevision is above revision in a cache whose flags were taken during a refusal.
	flagsRevision uint64
}

// isProvisional reports whether the state only bridges the time until a node with a leader answers.
func (s *state) isProvisional() bool { return s.source == SourceCache || s.source == SourceStale }

// A delta is the sum of the items of several events.
type delta struct {
	changes     configSet
	errors      map[string]string
	tryNextNode bool
}

type eventItems struct {
	Put    []*config
	Delete []struct{ Key string }
	Errors []struct{ Key, Detail, Retry string }
}

// eventData is the data of a state or a heartbeat.
type eventData struct {
	eventItems
	Revision               *uint64
	Full, More, Leaderless bool
	HeartbeatMS            uint32          `json:"heartbeat_ms"`
	ReportWithinMS         json.RawMessage `json:"report_within_ms"` // an invalid value must not fail the state
	Candidates             []struct {
		ID uint64
		eventItems
	}
}

var errMalformed = errors.New("an event does not parse")

func parseEventData(e event) (*eventData, error) {
	var data eventData
	if json.Unmarshal(e.data, &data) != nil || data.Revision == nil {
		return nil, errMalformed // the parser's message could quote a secret
	}
	return &data, nil
}

func newDelta() *delta { return &delta{changes: configSet{}, errors: map[string]string{}} }

func (d *delta) add(items eventItems) error {
	for _, c := range items.Put {
		if !c.valid() {
			return errMalformed
		}
		d.changes[c.Key] = c
		delete(d.errors, c.Key)
	}
	for _, item := range items.Delete {
		d.changes[item.Key] = nil
		delete(d.errors, item.Key)
	}
	for _, item := range items.Errors {
		d.errors[item.Key] = item.Detail
		d.tryNextNode = d.tryNextNode || item.Retry == retryNextNode
	}
	return nil
}

// A draft collects the parts of one state.
type draft struct {
	*delta
	full       bool
	candidates map[uint64]*delta
}

func (d *draft) addPart(part *eventData) error {
	if d.delta == nil || part.Full {
		*d = draft{delta: newDelta(), full: part.Full, candidates: map[uint64]*delta{}}
	}
	for _, item := range part.Candidates {
		if d.candidates[item.ID] == nil {
			d.candidates[item.ID] = newDelta()
		}
		if err := d.candidates[item.ID].add(item.eventItems); err != nil {
			return err
		}
		d.tryNextNode = d.tryNextNode || d.candidates[item.ID].tryNextNode
	}
	return d.add(part.eventItems)
}

func (d *draft) finish(previous *state, revision uint64) *state {
	d.changes.share(previous.stable)
	base := previous.stable
	if d.full {
		base = configSet{}
		for key := range d.errors {
			if last := previous.stable[key]; last != nil {
				base[key] = last
			}
		}
	} else {
		for key, detail := range previous.errors {
			if _, replaced := d.changes[key]; !replaced && d.errors[key] == "" {
				d.errors[key] = detail
			}
		}
	}
	return &state{
		revision:   revision,
		stable:     base.with(d.changes),
		errors:     d.errors,
		candidates: d.candidates,
		source:     SourceCluster,
	}
}
