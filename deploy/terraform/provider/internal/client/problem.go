package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

const listedFailuresMax = 20

// Problem is a refusal (RFC 9457). That of a proxy has no code.
type Problem struct {
	Code     Code        `json:"code"`
	Detail   string      `json:"detail"`
	Field    string      `json:"field"`
	ID       string      `json:"id"`
	Pointer  string      `json:"pointer"`
	Hazard   string      `json:"allow"`
	Errors   []violation `json:"errors"`
	Failures []struct {
		Environment string      `json:"environment"`
		Key         string      `json:"key"`
		Errors      []violation `json:"errors"`
	} `json:"failures"`

	status     int
	retry      string
	retryAfter time.Duration
}

type violation struct {
	Pointer string `json:"pointer"`
	Message string `json:"message"`
}

// HasCode reports whether the error is a refusal with one of the codes.
func HasCode(err error, codes ...Code) bool {
	problem, is := errors.AsType[*Problem](err)
	return is && slices.Contains(codes, problem.Code)
}

func (p *Problem) Error() string {
	if p.Code == "" {
		return fmt.Sprintf("unexpected response %d %s", p.status, http.StatusText(p.status))
	}

	if p.Code == UnsafeChange {
		return p.hazardText()
	}

	lines := []string{fmt.Sprintf("%s (%s)", p.Detail, p.Code)}
	if p.Code == InvalidBody && !strings.Contains(p.Detail, p.Field) {
		lines[0] = p.Field + ": " + lines[0]
	}
	for _, one := range p.Errors {
		lines = append(lines, fmt.Sprintf("  %s: %s", one.Pointer, one.Message))
	}
	for _, failure := range p.Failures[:min(len(p.Failures), listedFailuresMax)] {
		for _, one := range failure.Errors {
			lines = append(lines, fmt.Sprintf("  %s/%s %s: %s", failure.Environment, failure.Key, one.Pointer, one.Message))
		}
	}
	return strings.Join(lines, "\n")
}

// hazardText replaces the server's advice, which names parameters of the API.
func (p *Problem) hazardText() string {
	cause, _, _ := strings.Cut(p.Detail, "; if that is intended, repeat the request")
	cause = strings.Replace(cause, "seal=true stores such values as secrets", "move such values from content to secrets_wo", 1)
	return fmt.Sprintf("%s (%s)\nIf that is intended, give the resource allow = [%q]", cause, p.Code, p.Hazard)
}

func (p *Problem) isTemporary() bool {
	switch p.status {
	case http.StatusGatewayTimeout:
		return true
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable:
		return p.retry != "never"
	}
	return p.retry == "later" || p.retry == "next-node"
}

func problemOf(response Response) *Problem {
	problem := &Problem{status: response.Status, retry: response.Header.Get("Guardian-Retry")}
	if json.Unmarshal(response.Body, problem) != nil {
		problem.Code = ""
	}
	if seconds, err := strconv.Atoi(response.Header.Get("Retry-After")); err == nil {
		problem.retryAfter = time.Duration(seconds) * time.Second
	}
	return problem
}
