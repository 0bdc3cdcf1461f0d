package guardian

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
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
					equal(t, signalsOf(f), map[string]signalCounts{"http": {1, test.bad}, "http_slow": {1, test.slow}})
				}()
				handler := f.Middleware(http.HandlerFunc(func(w writer, _ *http.Request) { test.handle(w) }))
				handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil))
			})
		})
	}
}

// withAndWithoutMiddleware also runs a test on net/http alone, which is the reference.
func withAndWithoutMiddleware(t *testing.T, handler http.HandlerFunc, test func(*testing.T, *httptest.Server)) {
	for name, handler := range map[string]http.Handler{"without": handler, "with": newFake(t).Middleware(handler)} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewUnstartedServer(handler)
			defer server.Close()
			test(t, server)
		})
	}
}

func readStart(t *testing.T, server *httptest.Server, path string, length int) string {
	client := *server.Client()
	client.Timeout = 20 * time.Second
	response, err := client.Get(server.URL + path)
	check(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, int64(length)))
	check(t, err)
	return string(body)
}

// A sendfileListener counts the bytes that reach its connections in a form that allows sendfile.
type sendfileListener struct {
	net.Listener
	sent chan int64
}

func (l sendfileListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return sendfileConn{conn.(*net.TCPConn), l.sent}, nil
}

type sendfileConn struct {
	*net.TCPConn
	sent chan int64
}

func (c sendfileConn) ReadFrom(source io.Reader) (int64, error) {
	inner := source
	if limited, ok := source.(*io.LimitedReader); ok {
		inner = limited.R
	}
	count, err := c.TCPConn.ReadFrom(source)
	if _, isFile := inner.(syscall.Conn); isFile {
		c.sent <- count
	}
	return count, err
}

func TestMiddlewareKeepsSendfile(t *testing.T) {
	content, path := bytes.Repeat([]byte("a,b\n"), 25_000), filepath.Join(t.TempDir(), "rows.csv")
	check(t, os.WriteFile(path, content, 0o600))
	handler := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/serve" {
			http.ServeFile(w, r, path)
			return
		}
		file, _ := os.Open(path)
		defer file.Close()
		w.Header().Set("Content-Length", "100000")
		io.Copy(w, file)
	}
	withAndWithoutMiddleware(t, handler, func(t *testing.T, server *httptest.Server) {
		sent := make(chan int64, 2)
		server.Listener = sendfileListener{server.Listener, sent}
		server.Start()
		equal(t, readStart(t, server, "/serve", len(content)), string(content))
		equal(t, readStart(t, server, "/copy", len(content)), string(content))

		server.Close()
		close(sent)
		equal(t, []int64{<-sent, <-sent}, []int64{100_000 - 512, 100_000 - 512})
	})
}

func TestMiddlewareHoldsNothingBack(t *testing.T) {
	bodies := map[string]string{"/flush": "event", "/copy": strings.Repeat("a", 512), "/flush-and-copy": "event"}
	handler := func(w http.ResponseWriter, r *http.Request) {
		controller := http.NewResponseController(w)
		equal(t, controller.SetWriteDeadline(time.Time{}), nil)
		equal(t, controller.EnableFullDuplex(), nil)
		rest, sender := io.Pipe()
		context.AfterFunc(r.Context(), func() { sender.Close() })
		source := struct{ io.Reader }{io.MultiReader(strings.NewReader(bodies[r.URL.Path]), rest)}

		w.Header().Set("Content-Length", "100000")
		switch r.URL.Path {
		case "/flush":
			io.WriteString(w, "event")
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		case "/copy":
			io.Copy(w, source)
		case "/flush-and-copy":
			equal(t, controller.Flush(), nil)
			io.Copy(w, source)
		}
	}
	withAndWithoutMiddleware(t, handler, func(t *testing.T, server *httptest.Server) {
		server.Start()
		for path, body := range bodies {
			equal(t, readStart(t, server, path, len(body)), body)
		}
	})
}

func TestMiddlewareHasTheInterfacesOfTheProtocol(t *testing.T) {
	handler := func(w http.ResponseWriter, r *http.Request) {
		_, canHijack := w.(http.Hijacker)
		_, canPush := w.(http.Pusher)
		equal(t, canHijack, r.ProtoMajor == 1)
		equal(t, canPush, r.ProtoMajor == 2)
		w.(io.StringWriter).WriteString(r.Proto)
	}
	for _, protocol := range []string{"HTTP/1.1", "HTTP/2.0"} {
		withAndWithoutMiddleware(t, handler, func(t *testing.T, server *httptest.Server) {
			server.EnableHTTP2 = protocol == "HTTP/2.0"
			server.StartTLS()
			equal(t, readStart(t, server, "/", len(protocol)), protocol)
		})
	}
}

func TestAnUpgradedRequestIsNoFailure(t *testing.T) {
	f, ended := newFake(t), make(chan struct{})
	handler := f.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := w.(http.Hijacker).Hijack()
		check(t, err)
		defer conn.Close()
		_, isOriginal := conn.(*net.TCPConn)
		equal(t, isOriginal, true)
		io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: text\r\n\r\nhello")
		panic(http.ErrAbortHandler)
	}))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer close(ended)
		// A caller that has left would excuse the panic too.
		handler.ServeHTTP(w, r.WithContext(context.Background()))
	}))
	defer server.Close()

	equal(t, readStart(t, server, "/", 5), "hello")
	<-ended
	equal(t, signalsOf(f)["http"], signalCounts{Total: 1})
}

func TestARefusedFlushStartsNoResponse(t *testing.T) {
	f := newFake(t)
	handler := f.Middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if http.NewResponseController(w).Flush() != nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	http.TimeoutHandler(handler, time.Hour, "").ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil))
	equal(t, signalsOf(f)["http"], signalCounts{Total: 1, Bad: 1})
}
