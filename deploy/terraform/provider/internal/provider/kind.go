package provider

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"guardian.example/terraform-provider-guardian/internal/client"
)

// kind declares a type of resource. M is its model: a struct with a `tfsdk` tag for each attribute.
type kind[M any] struct {
	name        string
	description string
	// identity names the attributes of the import id. The first is the project, if the object has one.
	identity   []string
	attributes map[string]attribute
	// missing is the code with which the server says that the object does not exist.
	missing client.Code

	// read returns the object on the server. What the server does not tell is taken from known.
	read func(o *operation, known M) (M, error)
	// create stores in wanted what the server tells only once.
	create func(o *operation, wanted *M) error
	// update is nil if nothing on the server can change in place.
	update func(o *operation, change transition[M]) error
	remove func(o *operation, prior M) error

	// The remaining functions are optional.

	// revision is set for kinds whose writes can become change requests. It returns the revision that wrote the object.
	revision func(M) int64
	// refresh replaces read when the state is refreshed.
	refresh func(o *operation, known M) (M, error)
	// isRewritten reports whether the server also writes the object when another one changes.
	isRewritten func(M) bool
	// isCollateral reports whether this apply has deleted the object along with another, so that an update creates it.
	isCollateral func(o *operation, prior M) bool
	// derive plans computed attributes, so that a difference in them is drift. The state of a new object is empty.
	derive func(o *operation, config, plan, state values)
	// check tries a planned creation or update on the server.
	check func(o *operation, change plannedChange[M]) error
	// checkRemoval tries a planned deletion, also that of a replacement, and warns of what is lost.
	checkRemoval func(o *operation, prior M)
	// checkReplacement runs before the other checks if the plan deletes the object and creates another.
	checkReplacement func(o *operation, prior M) error
}

// transition is an update.
type transition[M any] struct {
	// prior is what the plan saw, and has the version for the precondition.
	prior M
	// current was read just now, and also has the fields that are not in the state.
	current M
	wanted  M
}

// plannedChange is a creation or an update in a plan.
type plannedChange[M any] struct {
	prior  M
	wanted M
	isNew  bool
	// replaced is the object that the plan deletes for a new one, if there is one.
	replaced *M
	// isKnown is false if wanted has zero values in place of those that only the apply knows.
	isKnown bool
}

func (k kind[M]) newResource() resource.Resource {
	return &lifecycle[M]{kind: k}
}

// isGone is false for a refused credential, and for the 404 of a proxy.
func (k kind[M]) isGone(err error) bool {
	return client.HasCode(err, k.missing, client.ProjectNotFound, client.EnvironmentNotFound)
}

func (k kind[M]) importID(object values) string {
	var parts []string
	for _, name := range k.identity {
		parts = append(parts, textOf(object[name]))
	}
	return strings.TrimSuffix(strings.Join(parts, "/"), "/")
}

// isNamed is false if only the apply knows which object this is.
func (k kind[M]) isNamed(object values) bool {
	return !slices.ContainsFunc(k.identity, func(name string) bool { return object[name].IsUnknown() })
}

func (k kind[M]) importPattern() string {
	return strings.ToUpper(strings.Join(k.identity, "/"))
}

// differences names the attributes whose meaning differs.
func (k kind[M]) differences(one, other values) []string {
	var names []string
	for name, attribute := range k.attributes {
		if attribute.isContent() && !attribute.isEquivalent(one[name], other[name]) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// keepSpelling gives the target those values of the state that mean the same.
func (k kind[M]) keepSpelling(target, state values) {
	for name, attribute := range k.attributes {
		if attribute.isEquivalent(target[name], state[name]) {
			target[name] = state[name]
		}
	}
}

// fingerprint identifies the meaning of an object. Secret values have no part in it.
func (k kind[M]) fingerprint(object values) string {
	content := map[string]string{}
	for name, attribute := range k.attributes {
		if attribute.isContent() && !(attribute.isAdded && object[name].IsNull()) {
			content[name], _ = attribute.canonical(object[name])
		}
	}
	return digest(fmt.Sprintf("%q", content))
}

func digest(text string) string {
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(text)))
}
