package provider

import (
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/types"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
	"guardian.example/terraform-provider-guardian/internal/exactjson"
)

// A flag has a copy of each of its segments: {"if": ["segment:NAME", COPY, false]}. The server writes the copies, with
// the flag and with every change to a segment, so they are no part of what the resource manages.

const (
	flagSchema  = "guardian.flag"
	segmentMark = "segment:"
)

// withoutCopies returns the content with false in place of each copy, and the names of their segments.
func withoutCopies(content string) (blank string, segments []string) {
	document, _ := exactjson.Parse(content)
	flag, _ := document.(api.Object)
	if segments = blankCopies(flag["targeting"]); len(segments) == 0 {
		return content, nil
	}
	// A parsed value can always be encoded.
	blank, _ = exactjson.Encode(document)
	return blank, segments
}

func blankCopies(rule any) (segments []string) {
	switch rule := rule.(type) {
	case []any:
		for _, item := range rule {
			segments = append(segments, blankCopies(item)...)
		}
	case api.Object:
		for operator, member := range rule {
			if operands, _ := member.([]any); operator == "if" && len(operands) == 3 && operands[2] == false {
				mark, _ := operands[0].(string)
				if name, isCopy := strings.CutPrefix(mark, segmentMark); isCopy {
					operands[1] = false
					segments = append(segments, name)
					continue
				}
			}
			segments = append(segments, blankCopies(member)...)
		}
	}
	return segments
}

// isSameButForCopies is false for a text that is no JSON.
func isSameButForCopies(one, other string) bool {
	canonical := func(content string) (string, error) {
		blank, _ := withoutCopies(content)
		return exactjson.Canonical(blank)
	}
	first, firstErr := canonical(one)
	second, secondErr := canonical(other)
	return firstErr == nil && secondErr == nil && first == second
}

// hasCopies is false for a document that only looks like a flag, because the server leaves that as it is.
func (c config) hasCopies(o *operation) (bool, error) {
	if _, segments := withoutCopies(c.Content); len(segments) == 0 {
		return false, nil
	}
	return c.isFlag(o)
}

func (c config) isFlag(o *operation) (bool, error) {
	if c.Schema != nil {
		return *c.Schema == flagSchema, nil
	}

	var effective configBody
	err := o.call(api.GetConfig(c.Project, c.Environment, c.Key).WithQuery("reveal", "false"), &effective)
	return isSame(effective.Schema.Name, new(flagSchema)), err
}

// ignoreCopies gives a flag that was read the known content, unless more than its copies differ.
func (c *config) ignoreCopies(o *operation, known config) (err error) {
	c.HasCopies, err = c.hasCopies(o)
	switch {
	case !c.HasCopies:
	case isSameButForCopies(c.Content, known.Content):
		c.Content = known.Content
	default:
		c.Content, _ = withoutCopies(c.Content)
	}
	return err
}

// ignorePlannedCopies keeps the stored content of a flag, unless more than its copies differ.
func ignorePlannedCopies(o *operation, plan, state values) {
	if len(state) == 0 || plan["content"].Equal(state["content"]) || !plan["schema"].Equal(state["schema"]) {
		return
	}
	stored := config{
		Project:     textOf(state["project"]),
		Environment: textOf(state["environment"]),
		Key:         textOf(state["key"]),
		Content:     textOf(state["content"]),
		Schema:      state["schema"].(types.String).ValueStringPointer(),
	}
	// After an error, the plan has an update that changes nothing.
	if has, _ := stored.hasCopies(o); has && isSameButForCopies(textOf(plan["content"]), stored.Content) {
		plan["content"] = state["content"]
	}
}

// despiteNewCopies makes a write on the version that the plan saw. If only the changes of segments have given a flag
// other versions since, as they do within one apply, it repeats the write on the newest one.
func despiteNewCopies(o *operation, seen config, write func(current config) error) error {
	for {
		err := write(seen)
		if !client.HasCode(err, client.VersionConflict) {
			return err
		}

		current, readErr := readConfig(o, seen)
		if readErr != nil {
			return readErr
		}
		isUnchanged := current.Content == seen.Content && current.Mode == seen.Mode &&
			isSame(current.Schema, seen.Schema) && isSame(current.SecretsDigest, seen.SecretsDigest)
		if !current.HasCopies || !isUnchanged || current.Version == seen.Version {
			return err
		}
		seen = current
	}
}
