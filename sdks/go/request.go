// Counts one HTTP request or gRPC call in the work, the signals and the routes.

package guardian

import "net/http"

type servedRequest struct {
	client     *Client
	task       task
	status     int // zero until the response starts
	isProbe    bool
	callerLeft bool // before the response
}

func (r *servedRequest) begin() {
	r.client.warnIfClosed()
	if !r.isProbe {
		r.client.meter.begin(&r.task)
	}
}

// respond counts the start of the response. It must be called once.
func (r *servedRequest) respond(status int, callerLeft bool) {
	r.status, r.callerLeft = status, callerLeft
	if r.isProbe {
		return
	}

	if callerLeft {
		r.status = statusAbandoned
	}
	isSlow := r.client.meter.end(&r.task, r.status) > r.client.settings.slowAfter
	if !r.task.countedSlow && (isSlow || !callerLeft) {
		r.client.Observe(slowSignal, !isSlow)
	}
}

// end counts the last status, which differs from that of the response if the request was cut off or has trailers.
func (r *servedRequest) end(call *routeCall, status int) {
	failedAtStart := r.status >= http.StatusInternalServerError
	cutOff := status >= http.StatusInternalServerError && !failedAtStart && !r.callerLeft
	if cutOff && !r.isProbe {
		r.client.meter.failAfterStart()
	}
	if failedAtStart || cutOff {
		r.client.Observe(httpSignal, false)
	} else if !r.isProbe && !r.callerLeft {
		r.client.Observe(httpSignal, true)
	}

	if !r.callerLeft && status != http.StatusSwitchingProtocols {
		r.client.routes.count(call, status, &r.task)
	}
}
