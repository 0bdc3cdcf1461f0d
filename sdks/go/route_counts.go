// All results of a route since its first call. A node compares their growth between instances, so none is subtracted.

package guardian

import (
	"net/http"
	"slices"
)

type durationCounts [len(durationBoundsMS) + 1]uint64

// A workTime is the bucket in which the work has counted the duration of a call, if it has.
type workTime struct {
	bucket    uint8
	isCounted bool
}

type routeTotals struct {
	Results   resultCounts
	Throttled uint64 // a part of the client errors
	Durations durationCounts
}

type countsReport struct {
	Successes    uint64   `json:"successes"`
	Redirects    uint64   `json:"redirects"`
	ClientErrors uint64   `json:"client_errors"`
	Throttled    uint64   `json:"throttled"`
	Failures     uint64   `json:"failures"`
	Durations    []uint64 `json:"durations"`
}

func (t *routeTotals) add(result callResult) {
	t.Results[result.kind]++
	if result.status == http.StatusTooManyRequests {
		t.Throttled++
	}
	if result.status < http.StatusBadRequest && result.time.isCounted {
		t.Durations[result.time.bucket]++
	}
}

func (t *routeTotals) report() *countsReport {
	end := len(t.Durations)
	for end > 0 && t.Durations[end-1] == 0 {
		end--
	}
	return &countsReport{
		Successes:    t.Results[kindSuccess],
		Redirects:    t.Results[kindRedirect],
		ClientErrors: t.Results[kindClientError] - t.Throttled,
		Throttled:    t.Throttled,
		Failures:     t.Results[kindFailure],
		Durations:    slices.Clone(t.Durations[:end]),
	}
}
