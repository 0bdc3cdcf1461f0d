// Counts the errors that the application logs. It keeps no part of a record.

package guardian

import (
	"context"
	"fmt"
	"log/slog"
)

// LogHandler returns a handler that passes all records to next, and counts those from [slog.LevelError] on in the
// signal "logs". A rollout then also stops if its candidate causes errors that the application only logs. The client's
// own records do not count, and no text leaves the process.
//
//	slog.SetDefault(slog.New(g.LogHandler(slog.NewTextHandler(os.Stderr, nil))))
//
// Any handler around slog's built-in one deadlocks after [slog.SetDefault], because the packages slog and log then
// write to each other. So LogHandler returns the built-in handler as it is, with a warning, and counts nothing.
func (c *Client) LogHandler(next slog.Handler) slog.Handler {
	// The type is not exported, and slog.Default may already have another.
	if fmt.Sprintf("%T", next) == "*slog.defaultHandler" {
		c.settings.log().Warn("guardian: cannot count the errors of slog's built-in handler; " +
			"pass LogHandler another one, such as slog.NewTextHandler(os.Stderr, nil)")
		return next
	}
	c.signals.countsLogs.Store(true)
	return &logHandler{next: next, signals: &c.signals}
}

// ownRecordKey marks the context of an error that a client logs.
type ownRecordKey struct{}

func (c *Client) logOwnError(message string) {
	c.settings.log().ErrorContext(context.WithValue(context.Background(), ownRecordKey{}, true), message)
}

type logHandler struct {
	next    slog.Handler
	signals *signals
}

func (h *logHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.next.Enabled(ctx, level)
}

func (h *logHandler) Handle(ctx context.Context, record slog.Record) error {
	// Bridges from other logging libraries may pass no context.
	if record.Level >= slog.LevelError && (ctx == nil || ctx.Value(ownRecordKey{}) == nil) {
		h.signals.loggedErrors.Add(1)
	}
	return h.next.Handle(ctx, record)
}

func (h *logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &logHandler{next: h.next.WithAttrs(attrs), signals: h.signals}
}

func (h *logHandler) WithGroup(name string) slog.Handler {
	return &logHandler{next: h.next.WithGroup(name), signals: h.signals}
}
