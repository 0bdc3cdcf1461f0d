package guardian

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

func TestMiddlewareCounts(t *testing.T) {
	type writer = http.ResponseWriter
	for name, test := range map[string]struct {
		handle    func(writer)
		bad, slow uint64
		panics    any
	}{
		"empty":         {handle: func(writer) {}},
		"client error":  {handle: func(w writer) { w.WriteHeader(499) }},
		"after a hint":  {handle: func(w writer) { w.WriteHeader(103); w.WriteHeader(500) }, bad: 1},
		"panic":         {handle: func(w writer) { w.WriteHeader(200); panic("boom") }, bad: 1, panics: "boom"},
		"late start":    {handle: func(writer) { time.Sleep(2 * time.Second) }, slow: 1},
		"long stream":   {handle: func(w writer) { w.(http.Flusher).Flush(); time.Sleep(time.Hour) }},
		"broken source": {handle: func(w writer) { io.Copy(w, iotest.ErrReader(errNegative)); w.WriteHeader(502) }, bad: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFake(t)
				defer func() {
					equal(t, recover(), test.panics)
					equal(t, f.signals.counts(), map[string]signalCounts{"http": {1, test.bad}, "http_slow": {1, test.slow}})
				}()
				handler := f.Middleware(http.HandlerFunc(func(w writer, _ *http.Request) { test.handle(w) }))
				handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil))
			})
		})
	}
}

func TestMiddlewareKeepsStreamsAndUpgrades(t *testing.T) {
	text := strings.Repeat("hello", 200)
	mux := http.NewServeMux()
	mux.HandleFunc("/stream", func(w http.ResponseWriter, r *http.Request) {
		equal(t, http.NewResponseController(w).SetWriteDeadline(time.Time{}), nil)
		w.(io.ReaderFrom).ReadFrom(strings.NewReader(text))
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	mux.HandleFunc("/upgrade", func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := w.(http.Hijacker).Hijack()
		check(t, err)
		defer conn.Close()
		io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: text\r\n\r\n"+text)
	})
	server := httptest.NewServer(newFake(t).Middleware(mux))
	defer server.Close()
	for _, path := range []string{"/stream", "/upgrade"} {
		response, err := server.Client().Get(server.URL + path)
		check(t, err)
		got, err := io.ReadAll(io.LimitReader(response.Body, int64(len(text))))
		response.Body.Close()
		check(t, err)
		equal(t, string(got), text)
	}
}
