// Asks all nodes for the stable configs that they have, which needs no leader.

package guardian

import (
	"context"
	"net/http"
	"net/url"
	"sync"
	"time"
)

const staleReadTime = 2 * time.Second

var staleReadTimeout = patient(staleReadTime)

// A staleAnswer has either a state or an error.
type staleAnswer struct {
	server string
	state  *state
	err    error
}

// readStale returns an answer for each node. It gives up as soon as the ordinary stream has decided the start.
func (c *Client) readStale(ctx context.Context, limit time.Duration) []staleAnswer {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errSilent)
	defer cancel()
	c.goroutines.Go(func() {
		c.await(ctx, c.hasAnswerLocked)
		cancel()
	})

	answers := make([]staleAnswer, len(c.settings.servers))
	var requests sync.WaitGroup
	for node := range answers {
		requests.Go(func() {
			answer := &answers[node]
			answer.server = c.api.server(node)
			answer.err = guard(func() (err error) {
				answer.state, err = c.api.staleState(ctx, node)
				return err
			})
		})
	}
	requests.Wait()
	return answers
}

func (a *api) staleState(ctx context.Context, node int) (*state, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	response, err := a.watch(ctx, node, url.Values{"consistency": {"stale"}}, http.Header{})
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	watchdog := time.AfterFunc(staleReadTimeout, func() { cancel(errSilent) })
	defer watchdog.Stop()

	found, err := readFullState(newEventReader(response.Body, watchdog))
	if err != nil {
		return nil, err
	}
	found.candidates = nil
	found.source = SourceStale
	return found, nil
}

func readFullState(events *eventReader) (*state, error) {
	var parts draft
	for {
		e, err := events.next()
		if err != nil {
			return nil, err
		}
		if e.name != "state" {
			continue
		}
		data, err := parseEventData(e)
		if err != nil || parts.addPart(data) != nil || !parts.full {
			return nil, errMalformed
		}
		if !data.More {
			return parts.finish(&state{}, *data.Revision), nil
		}
	}
}

// newestAnswer returns nil if all nodes have failed.
func newestAnswer(answers []staleAnswer) *staleAnswer {
	var newest *staleAnswer
	for _, answer := range answers {
		if answer.err == nil && (newest == nil || answer.state.supersedes(newest.state)) {
			newest = &answer
		}
	}
	return newest
}

// supersedes prefers, at the same revision, the state of a node that can open more secret values.
func (s *state) supersedes(other *state) bool {
	return s.revision > other.revision || s.revision == other.revision && len(s.errors) < len(other.errors)
}
