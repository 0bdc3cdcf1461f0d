// Package api describes requests to the operations of openapi.yaml. It knows neither servers nor credentials.
package api

import (
	"maps"
	"net/url"
	"strconv"
	"strings"
)

// Request is one call of an operation. Its methods return changed copies.
type Request struct {
	Method              string
	Path                string
	TakesIdempotencyKey bool
	Query               map[string]string
	Header              map[string]string
	Body                any
}

// Object is a JSON object in a body.
type Object = map[string]any

// WithBody sets the value that is sent as JSON.
func (r Request) WithBody(body any) Request {
	r.Body = body
	return r
}

// WithQuery sets a query parameter.
func (r Request) WithQuery(name, value string) Request {
	r.Query = with(r.Query, name, value)
	return r
}

// WithHeader sets a header.
func (r Request) WithHeader(name, value string) Request {
	r.Header = with(r.Header, name, value)
	return r
}

// IfVersion adds the precondition that the object has this version. A missing policy has version 0.
func (r Request) IfVersion(version int64) Request {
	return r.WithHeader("If-Match", `"`+strconv.FormatInt(version, 10)+`"`)
}

// IfAnyVersion adds the precondition that the object exists.
func (r Request) IfAnyVersion() Request {
	return r.WithHeader("If-Match", "*")
}

// URL is the address of the request on a server.
func (r Request) URL(server string) string {
	query := url.Values{}
	for name, value := range r.Query {
		query.Set(name, value)
	}
	return strings.TrimSuffix(server+r.Path+"?"+query.Encode(), "?")
}

func with(entries map[string]string, name, value string) map[string]string {
	copied := map[string]string{}
	maps.Copy(copied, entries)
	copied[name] = value
	return copied
}

// path fills the parameters of a path template in order.
func path(template string, values ...string) string {
	segments := strings.Split(template, "/")
	for i, segment := range segments {
		if strings.HasPrefix(segment, "{") {
			segments[i] = url.PathEscape(values[0])
			values = values[1:]
		}
	}
	return strings.Join(segments, "/")
}
