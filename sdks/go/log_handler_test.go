package guardian

import (
	"log"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func signalsOf(f *Fake) map[string]signalCounts {
	var r report
	f.readCounters(&r)
	return r.Signals
}

func textHandler(text *strings.Builder) slog.Handler { return slog.NewTextHandler(text, nil) }

func TestLoggedErrorsCountBesideTheWorkAndTheSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(t)
		equal(t, len(signalsOf(f)), 0)

		var plain, counted strings.Builder
		for _, handler := range []slog.Handler{textHandler(&plain), f.LogHandler(textHandler(&counted))} {
			logger := slog.New(handler)
			logger.Debug("hidden")
			logger.Warn("slow")
			logger.With("user", "ann").WithGroup("order").Error("lost", "id", 7)
			logger.Log(t.Context(), slog.LevelError+4, "fatal")
		}
		equal(t, counted.String(), plain.String())

		check(t, f.Job(func() error { time.Sleep(10900 * time.Millisecond); return nil }))
		f.Observe(logsSignal, false)
		equal(t, signalsOf(f)[logsSignal], signalCounts{Total: 2 + 1 + 10, Bad: 2})
	})
}

func TestTheClientsOwnErrorsDoNotCount(t *testing.T) {
	var text strings.Builder
	f := newFake(t)
	other := newClient([]Option{Logger(slog.New(f.LogHandler(textHandler(&text))))})
	other.attempt(workerRoutine, func() { panic("boom") })
	equal(t, strings.Contains(text.String(), "level=ERROR"), true)
	equal(t, signalsOf(f)[logsSignal].Bad, 0)
}

func TestLogsGiveWayToEightOtherSignals(t *testing.T) {
	f := newFake(t)
	f.LogHandler(slog.DiscardHandler)
	f.Observe(jobSignal, true)
	f.Observe(logsSignal, true)
	for i := range maxSignals {
		_, hasLogs := signalsOf(f)[logsSignal]
		equal(t, hasLogs, true)
		f.Observe("s"+strconv.Itoa(i), true)
	}
	_, hasLogs := signalsOf(f)[logsSignal]
	equal(t, hasLogs, false)
	equal(t, len(signalsOf(f)), maxSignals+1)
}

func TestAnErrorIsNewsForTheLastReportAndUptimeIsNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(t)
		logger := slog.New(f.LogHandler(textHandler(&strings.Builder{})))
		time.Sleep(time.Minute)
		equal(t, f.readCounters(&report{}), 0)
		logger.Error("lost")
		equal(t, f.readCounters(&report{}), 1)
	})
}

func TestTheBuiltInHandlerCausesNoDeadlock(t *testing.T) {
	builtIn, output, flags := slog.Default(), log.Writer(), log.Flags()
	t.Cleanup(func() {
		slog.SetDefault(builtIn)
		log.SetOutput(output)
		log.SetFlags(flags)
	})
	var text strings.Builder
	log.SetOutput(&text)

	handler := newClient(nil).LogHandler(builtIn.Handler())
	if handler != builtIn.Handler() {
		t.Fatal("the built-in handler is wrapped")
	}
	slog.SetDefault(slog.New(handler))
	slog.Error("lost")
	equal(t, strings.Contains(text.String(), "WARN guardian: cannot count the errors"), true)
	equal(t, strings.Contains(text.String(), "ERROR lost"), true)
}
