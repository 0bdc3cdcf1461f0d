// Reads Server-Sent Events, and notices silence.

package guardian

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"time"
)

const (
	maxEventBytes    = 16 << 20
	defaultHeartbeat = 15 * time.Second
	heartbeatMargin  = 3 * time.Second
)

var errStreamEnded = errors.New("the stream ended")

type event struct {
	name, id string
	data     []byte
}

type eventReader struct {
	body       io.Reader
	lines      *bufio.Scanner
	afterCR    bool
	watchdog   *time.Timer // ends the request when a read takes longer than patience
	patience   time.Duration
	maxSilence time.Duration // replaces patience unless it is zero
}

func newEventReader(body io.Reader, watchdog *time.Timer) *eventReader {
	r := &eventReader{body: body, watchdog: watchdog}
	r.expectHeartbeat(defaultHeartbeat)
	r.lines = bufio.NewScanner(r)
	r.lines.Buffer(nil, maxEventBytes)
	r.lines.Split(r.splitLine)
	return r
}

func (r *eventReader) expectHeartbeat(interval time.Duration) {
	if interval > 0 {
		r.patience = 2*interval + heartbeatMargin
	}
}

func (r *eventReader) Read(p []byte) (int, error) {
	r.watchdog.Reset(cmp.Or(r.maxSilence, r.patience))
	defer r.watchdog.Stop() // The time for parsing is no silence of the node.
	return r.body.Read(p)
}

// next returns the next complete event that has data.
func (r *eventReader) next() (event, error) {
	var e event
	for r.lines.Scan() {
		line := bytes.TrimPrefix(r.lines.Bytes(), []byte("\uFEFF"))
		if len(line) == 0 {
			if e.data != nil {
				return e, nil
			}
			e = event{}
		}
		field, value, _ := bytes.Cut(line, []byte(":"))
		value = bytes.TrimPrefix(value, []byte(" "))
		switch string(field) {
		case "event":
			e.name = string(value)
		case "id":
			e.id = string(value)
		case "data":
			if e.data = append(append(e.data, value...), '\n'); len(e.data) > maxEventBytes {
				return event{}, errors.New("an event is too large")
			}
		}
	}
	return event{}, cmp.Or(r.lines.Err(), errStreamEnded)
}

// splitLine ends a line at LF, CR or both, without waiting for the byte after a CR.
func (r *eventReader) splitLine(data []byte, _ bool) (int, []byte, error) {
	start := 0
	if r.afterCR && bytes.HasPrefix(data, []byte("\n")) {
		start = 1
	}
	end := start + bytes.IndexAny(data[start:], "\r\n")
	if end < start {
		return 0, nil, nil
	}
	r.afterCR = data[end] == '\r'
	return end + 1, data[start:end], nil
}
