// The errors that callers can tell apart.

package guardian

import (
	"errors"
	"fmt"
	"net"
	"time"
)

var (
	// ErrUnavailable means that no node sent the configs in time, and that there is no usable cache.
	ErrUnavailable = errors.New("the cluster is unavailable")
	// ErrNotFound means that the client has no config with a key.
	ErrNotFound = errors.New("the config is missing")
	// ErrFlagType means that the variant of a flag does not fit the type of the fallback.
	ErrFlagType = errors.New("the value has another type")
	// ErrFlagContext means that the rule of a flag cannot use the description of the user.
	ErrFlagContext = errors.New("invalid context")
	// ErrClosed means that the client was closed.
	ErrClosed = errors.New("guardian: the client is closed")

	errSilent = errors.New("no answer in time")
)

// A ServerError is a refusal by a node.
type ServerError struct {
	StatusCode int    // the HTTP status
	Code       string // the error code of the API, such as "forbidden"
	Detail     string // the explanation for people

	retry      string
	retryAfter time.Duration
}

// Error returns the detail, the status and the code.
func (e *ServerError) Error() string {
	return fmt.Sprintf("%s (%d %s)", e.Detail, e.StatusCode, e.Code)
}

// A ConfigError says why the application cannot use a config.
type ConfigError struct {
	Key string

	reason string
	cause  error
}

// Error returns one line with the key and the cause, in which secret values are masked.
func (e *ConfigError) Error() string { return e.reason }

// Unwrap returns [ErrNotFound], or the error of the parser, of Validate or of a callback. Its text is not masked.
func (e *ConfigError) Unwrap() error { return e.cause }

func (c *Client) configError(key string, cause error) *ConfigError {
	// Sprint survives an Error method that panics, such as that of a nil pointer.
	return &ConfigError{Key: key, cause: cause, reason: oneLine(key + ": " + c.mask.apply(fmt.Sprint(cause)))}
}

// refusalOf returns the refusal within err, or the zero value.
func refusalOf(err error) ServerError {
	if refusal, ok := errors.AsType[*ServerError](err); ok {
		return *refusal
	}
	return ServerError{}
}

func isTimeout(err error) bool {
	var failure net.Error
	return errors.Is(err, errSilent) || errors.As(err, &failure) && failure.Timeout()
}

// isFinal reports whether neither waiting nor another node is expected to help.
func isFinal(err error) bool {
	return refusalOf(err).retry == retryNever
}
