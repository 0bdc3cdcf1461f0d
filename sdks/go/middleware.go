// Signals from the responses of a net/http server.

package guardian

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"time"
)

// Middleware counts each request in two signals. In "http", a status from 500 on or a panic is bad. In "http_slow", a
// response is bad if it starts later than [SlowAfter]. Flushing, hijacking and [http.ResponseController] keep working.
func (c *Client) Middleware(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		observer := &responseObserver{ResponseWriter: w, client: c, began: time.Now()}
		returned := false
		defer func() {
			observer.start(http.StatusOK)
			c.Observe("http", returned && observer.status < http.StatusInternalServerError)
		}()
		next.ServeHTTP(observer, r)
		returned = true
	})
}

type responseObserver struct {
	http.ResponseWriter
	client *Client
	began  time.Time
	status int // zero until the response starts
}

func (o *responseObserver) start(status int) {
	if o.status == 0 {
		o.status = status
		o.client.Observe("http_slow", time.Since(o.began) <= o.client.settings.slowAfter)
	}
}

func (o *responseObserver) Unwrap() http.ResponseWriter { return o.ResponseWriter }

func (o *responseObserver) WriteHeader(status int) {
	if status >= http.StatusOK || status == http.StatusSwitchingProtocols {
		o.start(status)
	}
	o.ResponseWriter.WriteHeader(status)
}

func (o *responseObserver) Write(p []byte) (int, error) {
	o.start(http.StatusOK)
	return o.ResponseWriter.Write(p)
}

// ReadFrom keeps sendfile in use. The first bytes go through Write, because a source that fails starts no response.
func (o *responseObserver) ReadFrom(source io.Reader) (int64, error) {
	const headBytes = 512
	head, err := io.Copy(struct{ io.Writer }{o}, io.LimitReader(source, headBytes))
	if err != nil || head < headBytes {
		return head, err
	}
	rest, err := io.Copy(o.ResponseWriter, source)
	return head + rest, err
}

func (o *responseObserver) Flush() { _ = o.FlushError() }

func (o *responseObserver) FlushError() error {
	o.start(http.StatusOK)
	return http.NewResponseController(o.ResponseWriter).Flush()
}

func (o *responseObserver) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffered, err := http.NewResponseController(o.ResponseWriter).Hijack()
	if err == nil {
		o.start(http.StatusSwitchingProtocols)
	}
	return conn, buffered, err
}

// CloseNotify is deprecated in net/http, but gin's streams panic without it.
func (o *responseObserver) CloseNotify() <-chan bool {
	if notifier, ok := o.ResponseWriter.(interface{ CloseNotify() <-chan bool }); ok {
		return notifier.CloseNotify()
	}
	return nil
}
