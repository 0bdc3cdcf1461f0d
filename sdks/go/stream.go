// Follows the state stream from node to node. It submits states, and never waits for the application.

package guardian

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"time"
)

const leaderlessStay = 3 * time.Second

// responseTimeout exceeds the five seconds for which a node may try to catch up.
var responseTimeout = patient(8 * time.Second)

var (
	errLeaderless = errors.New("the node has no leader")
	errNoRootKey  = errors.New("the node cannot open secret values")
)

// A stream is used by one goroutine at a time.
type stream struct {
	*Client
	node       int
	lastID     string
	openedAt   time.Time
	failures   int            // attempts since the last progress
	codes      map[int]string // the last refusal of each node since the last event
	leaderless int            // heartbeats in a row that had no leader
	passedOver int            // states in a row that lacked secret values
	logged     string         // the warning that must not be repeated
	maxSilence time.Duration  // the limit for each step of a refresh; otherwise zero
}

func newStream(c *Client) *stream {
	s := &stream{Client: c, codes: map[int]string{}}
	c.connectionErr = fmt.Errorf("%s: %w", c.api.server(s.node), errSilent)
	return s
}

// follow runs until ctx ends. With a maximum age, it also returns after a state, a heartbeat or a final refusal.
func (s *stream) follow(ctx context.Context) {
	for s.failures = 0; ctx.Err() == nil; s.failures++ {
		err := s.connect(ctx)
		if err == nil || s.ctx.Err() != nil {
			return
		}
		err = s.fail(err)
		if s.poller != nil && isFinal(err) {
			return
		}
		select {
		case <-time.After(retryPause(s.failures, err)):
		case <-ctx.Done():
		}
	}
}

func (s *stream) connect(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(s.responseLimit(), func() { cancel(errSilent) })
	defer watchdog.Stop()
	if s.maxSilence > 0 {
		ctx = postponeAtEachStep(ctx, watchdog, s.maxSilence)
	}
	s.locked(func() {
		if s.faults[streamRoutine] != nil {
			s.lastID = "" // The panic may have lost the state for which it stands.
		}
	})

	if err := s.api.reloadKey(); err != nil {
		return err
	}
	response, err := s.api.watch(ctx, s.node, nil, s.header())
	if err != nil {
		return err
	}
	defer response.Body.Close()

	s.openedAt = time.Now()
	s.update(func() {
		s.reports.moveTo(s.node)
		s.usedKeys.noteStream()
		s.streamIsOpen = true
	})
	defer s.update(func() { s.streamIsOpen = false })
	events := newEventReader(response.Body, watchdog)
	events.maxSilence = s.maxSilence
	events.expectHeartbeat(headerDuration(response, "Guardian-Heartbeat-Ms", time.Millisecond))
	return s.read(events)
}

// postponeAtEachStep tells a distant node, which needs several round trips until its response, from a silent one.
func postponeAtEachStep(ctx context.Context, watchdog *time.Timer, by time.Duration) context.Context {
	postpone := func() { watchdog.Reset(by) }
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		DNSDone:              func(httptrace.DNSDoneInfo) { postpone() },
		ConnectDone:          func(string, string, error) { postpone() },
		TLSHandshakeDone:     func(tls.ConnectionState, error) { postpone() },
		GotFirstResponseByte: postpone,
	})
}

// responseLimit gives each node a share of the time while the application waits, so that a frozen one cannot use it up.
func (s *stream) responseLimit() time.Duration {
	if s.maxSilence > 0 {
		return s.maxSilence
	}
	nodes := len(s.settings.servers)
	if s.failures < nodes-1 && s.newestState() == nil {
		return min(s.settings.timeout/time.Duration(nodes), responseTimeout)
	}
	return responseTimeout
}

func (s *stream) header() http.Header {
	header := http.Header{}
	if s.lastID != "" {
		header.Set("Last-Event-ID", s.lastID)
	}
	if s.instance != nil {
		header.Set("Guardian-Instance", s.instance.header)
	}
	return header
}

func (s *stream) read(events *eventReader) error {
	var parts draft
	for {
		e, err := events.next()
		if err != nil {
			return err
		}
		s.noteContact()
		if e.name != "state" && e.name != "heartbeat" {
			continue
		}
		data, err := parseEventData(e)
		if err != nil {
			return err
		}
		events.expectHeartbeat(time.Duration(data.HeartbeatMS) * time.Millisecond)
		switch {
		case e.name == "state":
			if err = parts.addPart(data); err == nil && !data.More {
				err = s.takeState(&parts, data, e.id)
				parts = draft{}
			}
		case s.lastID != "" && parts.delta == nil:
			err = s.takeHeartbeat(data, e.id)
		case data.Leaderless:
			return errLeaderless
		default:
			continue // the heartbeat confirms a state that the client does not have
		}
		if err != nil || s.poller != nil && parts.delta == nil {
			return err
		}
	}
}

func (s *stream) takeState(parts *draft, lastPart *eventData, id string) error {
	if !parts.full && s.lastID == "" {
		return errMalformed
	}
	if parts.tryNextNode && s.passedOver < len(s.settings.servers)-1 {
		s.passedOver++
		return errNoRootKey
	}
	s.passedOver = 0
	next := parts.finish(cmp.Or(s.newestState(), &state{}), *lastPart.Revision)
	s.advance(id)
	s.update(func() {
		s.connectionErr = nil
		s.noteLeaderLocked(true)
		s.reports.delay.noteState(next, lastPart)
		s.submitLocked(next)
		delete(s.faults, streamRoutine)
	})
	return nil
}

func (s *stream) takeHeartbeat(data *eventData, id string) error {
	s.advance(id)
	s.update(func() {
		s.connectionErr = nil
		s.noteLeaderLocked(!data.Leaderless)
		if *data.Revision > s.work.revision {
			s.work.revision = *data.Revision
			s.wakeLocked()
		}
	})
	if !data.Leaderless {
		s.leaderless = 0
		return nil
	}
	if s.leaderless++; s.leaderless < len(s.settings.servers) || time.Since(s.openedAt) >= leaderlessStay {
		return errLeaderless
	}
	return nil
}

// advance records a good event. Pauses go on growing if streams end at once without news.
func (s *stream) advance(id string) {
	if id != s.lastID || time.Since(s.openedAt) > time.Second {
		s.failures = 0
	}
	s.lastID = cmp.Or(id, s.lastID)
	clear(s.codes)
	if s.logged != "" {
		s.logged = ""
		s.settings.log().Info("guardian: connected again", "server", s.api.server(s.node))
	}
}

// fail draws the conclusions from the end of an attempt, and returns the error for the application.
func (s *stream) fail(err error) error {
	refusal := refusalOf(err)
	s.codes[s.node] = refusal.Code
	if s.allRefuseWith(codeBehind) {
		s.lastID = ""
	}
	server, cause := s.api.server(s.node), err
	err = fmt.Errorf("%s: %w", server, cause)
	if refusal.retry != retryLater {
		s.node = (s.node + 1) % len(s.settings.servers)
	}
	s.logFailure(err)
	s.update(func() {
		s.connectionErr = err
		s.noteLeaderLocked(false)
		if s.nodeErrors[server] == nil || !isTimeout(cause) { // A timeout says less than any earlier failure.
			s.nodeErrors[server] = cause
		}
		if last := s.work.state; isFinal(err) && last != nil && len(last.candidates) > 0 {
			s.lastID = "" // it stands for the state with the candidates
			s.submitLocked(&state{
				revision: s.work.revision,
				stable:   last.stable,
				errors:   last.errors,
				source:   last.source,
				cutOff:   true,
			})
		}
	})
	return err
}

func (s *stream) allRefuseWith(code string) bool {
	for node := range s.settings.servers {
		if s.codes[node] != code {
			return false
		}
	}
	return true
}

// logFailure warns once of an outage and of each final refusal. At the start, Open returns the cause instead.
func (s *stream) logFailure(err error) {
	running, code := s.newestState() != nil, refusalOf(err).Code
	switch {
	case isFinal(err):
		if running && s.logged != code {
			s.logged = code
			s.settings.log().Error("guardian: the cluster refuses the client; keeping the stable configs", "error", err)
		}
	case running && s.logged == "" && (s.poller != nil || s.failures >= len(s.settings.servers)):
		s.logged = "outage"
		s.settings.log().Warn("guardian: cannot connect; keeping the configs", "error", err)
	default:
		s.settings.log().Debug("guardian: the connection ended", "error", err)
	}
}
