// Finds the first configs: in the offline file, or from the stream, or else from stale nodes or the cache.

package guardian

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

// streamGrace is how long a stream that a node has accepted may outlast the default timeout of the start.
var streamGrace = patient(2 * time.Second)

func (c *Client) start(ctx context.Context) (err error) {
	c.settings.offlineFile = os.Getenv(offlineVariable)
	if c.settings.offlineFile != "" {
		err = c.startOffline()
	} else {
		err = c.startOnline(ctx)
	}
	if err != nil {
		return err
	}
	if err := c.awaitAttempt(c.ctx); err != nil {
		return err
	}
	c.startHealthChecks()
	return nil
}

func (c *Client) startOnline(ctx context.Context) error {
	if err := c.settings.complete(); err != nil {
		return err
	}
	c.api, c.cache = newAPI(&c.settings), newCache(&c.settings)
	if err := c.api.reloadKey(); err != nil {
		return err
	}
	stream := newStream(c)
	if c.settings.maxAge > 0 {
		c.poller = newPoller(stream)
	} else {
		c.instance = newInstance(&c.settings)
		c.loadRoutes()
		c.supervise(streamRoutine, func() { stream.follow(c.ctx) })
		c.supervise(reporterRoutine, newReporter(c).run)
		c.supervise(recoveryRoutine, c.runRecovery)
		c.goroutines.Go(c.runCacheRetries)
	}

	var answers []staleAnswer
	deadline, hasDeadline := ctx.Deadline()
	if c.settings.timeoutIsLimit && (!hasDeadline || time.Until(deadline) > c.settings.timeout) {
		answers = c.awaitStreamBesideStaleRead(ctx)
	} else {
		answers = c.awaitStreamThenReadStale(ctx)
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	return c.fallBack(answers)
}

// awaitStreamBesideStaleRead ends by the timeout. The stale read takes its last part, while the stream may still win.
func (c *Client) awaitStreamBesideStaleRead(ctx context.Context) []staleAnswer {
	lastPart := min(c.settings.timeout/2, staleReadTime)
	answers := make(chan []staleAnswer, 1)
	c.goroutines.Go(func() {
		firstPart, cancel := context.WithTimeout(ctx, c.settings.timeout-lastPart)
		defer cancel()
		if c.await(firstPart, c.hasAnswerLocked) {
			answers <- nil
			return
		}
		answers <- c.readStale(ctx, patient(lastPart))
	})

	c.awaitStream(ctx, c.settings.timeout)
	return <-answers
}

// awaitStreamThenReadStale may outlast the timeout, but not the deadline of ctx.
func (c *Client) awaitStreamThenReadStale(ctx context.Context) []staleAnswer {
	deadline := time.Now().Add(c.settings.timeout)
	if c.awaitStreamWithGrace(ctx) {
		return nil
	}

	answers := c.readStale(ctx, staleReadTimeout)
	if newestAnswer(answers) == nil {
		c.awaitStream(ctx, time.Until(deadline)) // Time is left if the deadline of ctx has shortened the first wait.
	}
	return answers
}

// timeBeforeStaleRead leaves a part of the caller's time for the stale read.
func timeBeforeStaleRead(ctx context.Context, timeout time.Duration) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return timeout
	}
	left := time.Until(deadline)
	return min(timeout, left-min(left/4, staleReadTimeout))
}

// awaitStreamWithGrace waits beyond the timeout while a stream is open. Its node is busy, and stale reads would add load.
func (c *Client) awaitStreamWithGrace(ctx context.Context) bool {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timeout := time.AfterFunc(c.settings.timeout, func() {
		c.await(ctx, func() bool { return !c.streamIsOpen })
		cancel(context.DeadlineExceeded)
	})
	defer timeout.Stop()
	limit := max(c.settings.timeout, c.settings.timeout+streamGrace) // The sum may overflow.
	return c.awaitStream(ctx, timeBeforeStaleRead(ctx, limit))
}

// awaitStream reports whether the stream has brought a state or a final refusal in time.
func (c *Client) awaitStream(ctx context.Context, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if c.poller != nil {
		c.poller.awaitFirstState(ctx)
	}
	return c.await(ctx, c.hasAnswerLocked)
}

func (c *Client) hasAnswerLocked() bool { return c.work.state != nil || isFinal(c.connectionErr) }

// fallBack submits the newest of the stale states and the cached one, unless the stream has brought a state.
func (c *Client) fallBack(answers []staleAnswer) error {
	c.mu.Lock()
	received, cause := c.work.state != nil, c.connectionErr
	c.mu.Unlock()
	if received {
		return nil
	}
	if isFinal(cause) {
		return fmt.Errorf("cannot read %s: %w", c.settings.origin(), cause)
	}

	first, err := c.cache.read()
	switch stale := newestAnswer(answers); {
	case stale != nil && (err != nil || stale.state.revision >= max(first.revision, first.flagsRevision)):
		first = stale.state
		c.settings.log().Warn("guardian: starting from stale configs", "server", stale.server, "revision", first.revision)
	case err == nil:
		c.settings.log().Warn("guardian: starting from the cache", "revision", first.revision, "error", cause)
	default:
		return c.unavailable(answers, err)
	}
	if c.poller != nil {
		c.poller.polledAt.Store(time.Now().UnixNano())
	}
	c.update(func() {
		if c.work.state == nil {
			c.staleAt = time.Now()
			c.submitLocked(first)
		}
	})
	return nil
}

// unavailable names each node with its failure, and then the failure of the cache.
func (c *Client) unavailable(answers []staleAnswer, cacheErr error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	causes := cacheErr
	for _, answer := range answers {
		cause := cmp.Or(c.nodeErrors[answer.server], answer.err)
		isRefusal := refusalOf(answer.err).Code != ""
		if isRefusal && answer.err.Error() != cause.Error() || isTimeout(cause) && !isTimeout(answer.err) {
			cause = fmt.Errorf("%w, and for a stale read: %v", cause, answer.err)
		}
		causes = fmt.Errorf("%s: %w; %w", answer.server, cause, causes)
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, causes)
}
