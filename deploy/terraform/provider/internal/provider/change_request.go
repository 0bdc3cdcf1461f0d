package provider

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// changeRequest is a change request as the server reports it.
type changeRequest struct {
	ID              int64  `json:"id"`
	State           string `json:"state"`
	Stale           bool   `json:"stale"`
	StartsByItself  bool   `json:"starts_by_itself"`
	Message         string `json:"message"`
	Reason          string `json:"reason"`
	CreatedBy       string `json:"created_by"`
	ConsolePath     string `json:"console_path"`
	AppliedRevision int64  `json:"applied_revision"`
	LockedBy        int64  `json:"locked_by"`
	WaitsFor        int64  `json:"waits_for"`
	OvertakenBy     struct {
		Detail string `json:"detail"`
	} `json:"overtaken_by"`
	Impact struct {
		// The server reports Automatic only until the request ends.
		Automatic       bool     `json:"automatic"`
		Environments    []string `json:"environments"`
		ApprovalsNeeded int      `json:"approvals_needed"`
		Policies        []struct {
			Freeze struct {
				Until string `json:"until"`
			} `json:"freeze"`
		} `json:"policies"`
	} `json:"impact"`
	Rollout struct {
		Detail       string `json:"detail"`
		SkippedBakes bool   `json:"skipped_bakes"`
		// AtStart has the changed configs that some instances read only at their start.
		AtStart []struct{} `json:"at_start"`
	} `json:"rollout"`
	Guard struct {
		State  string `json:"state"`
		Reason string `json:"reason"`
		EndsAt string `json:"ends_at"`
	} `json:"guard"`
}

func (r changeRequest) number() string  { return strconv.FormatInt(r.ID, 10) }
func (r changeRequest) isOpen() bool    { return r.State == "open" }
func (r changeRequest) isRolling() bool { return r.State == "rolling" }
func (r changeRequest) isApplied() bool { return r.State == "applied" }

// isGuarded reports whether the guard watches now, and so will soon have a result.
func (r changeRequest) isGuarded() bool { return r.Guard.State == "watching" }

// awaitsRestart reports whether the guard waits for a process to start with the change. That can take a week, and the
// restart may depend on the end of this apply, so such a request has succeeded under any policy.
func (r changeRequest) awaitsRestart() bool { return r.Guard.State == "waiting" }

func (r changeRequest) isPending() bool {
	return r.isOpen() && !r.Stale || r.isRolling() || r.isGuarded()
}

// hasSucceeded is false for the states that later releases may add.
func (r changeRequest) hasSucceeded() bool {
	if r.isGuarded() {
		return r.Impact.Automatic
	}
	return r.awaitsRestart() || r.isApplied() && slices.Contains([]string{"", "passed", "untested"}, r.Guard.State)
}

// String says what a request that has not succeeded waits for, or how it has ended.
func (r changeRequest) String() string {
	return strings.TrimRight("change request "+r.number()+" "+r.status(), ":. ")
}

func (r changeRequest) status() string {
	switch {
	// The server withdraws a stale request that needed no approval, so the state does not say why it has ended.
	case r.Stale:
		return "is stale: " + cmp.Or(r.OvertakenBy.Detail, "something that it builds on has changed")
	case r.isGuarded():
		return "is applied, but guarded until " + r.Guard.EndsAt
	case r.Guard.State == "undone":
		return "was undone: " + r.Guard.Reason
	case r.isApplied():
		return "has failed its guard, and is still in force: " + r.Guard.Reason
	case r.isRolling():
		return "is rolling out: " + r.Rollout.Detail
	case r.State == "expired":
		return "has expired"
	case !r.isOpen():
		return "was " + r.State + ": " + r.Reason
	case r.Impact.ApprovalsNeeded == 1:
		return "needs 1 approval"
	case r.Impact.ApprovalsNeeded > 1:
		return fmt.Sprintf("needs %d approvals", r.Impact.ApprovalsNeeded)
	case r.LockedBy != 0:
		return fmt.Sprintf("waits for the rollout of change request %d", r.LockedBy)
	case r.WaitsFor != 0:
		return fmt.Sprintf("is queued behind change request %d", r.WaitsFor)
	}

	for _, demand := range r.Impact.Policies {
		if demand.Freeze.Until != "" {
			return "waits for a freeze that ends at " + demand.Freeze.Until
		}
	}
	return "is not applied yet"
}
