package provider

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/booldefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringdefault"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// attribute is the schema of an attribute, with what the lifecycle must know about it.
type attribute struct {
	schema.Attribute
	// replaces: a change needs a new object. The attributes of the identity need not say so.
	replaces bool
	// canGrow: although it replaces, a set can gain elements in place.
	canGrow bool
	// isUnreadable: the state lacks the value after an import, so its first value replaces nothing.
	isUnreadable bool
	// isVolatile: the server gives it a new value with each write.
	isVolatile bool
	// isLocal: it only tells the provider how to write, so the server lacks it, and a change to it writes nothing.
	isLocal bool
	// isAdded: earlier releases lack it, so while it is null it has no part in a fingerprint, and their markers still match.
	isAdded  bool
	spelling spelling
	// rule refuses a configured text, or an element of a set. Unlike a spelling, it has no part in a fingerprint.
	rule func(string) error
}

// spelling maps all texts with one meaning to one text, and refuses an invalid one.
type spelling func(string) (string, error)

func (a attribute) replacing() attribute {
	a.replaces = true
	return a
}

func (a attribute) growing() attribute {
	a.canGrow = true
	return a
}

func (a attribute) limited(rule func(string) error) attribute {
	a.rule = rule
	return a
}

func (a attribute) unreadable() attribute {
	a.isUnreadable = true
	return a
}

func (a attribute) added() attribute {
	a.isAdded = true
	return a
}

func (a attribute) local() attribute {
	a.isLocal = true
	return a
}

func (a attribute) spelled(spelling spelling) attribute {
	a.spelling = spelling
	return a
}

func (a attribute) isReadOnly() bool {
	return a.IsComputed() && !a.IsOptional()
}

func (a attribute) isContent() bool {
	return !a.isVolatile && !a.isLocal && !a.IsWriteOnly()
}

func (a attribute) isEquivalent(one, other attr.Value) bool {
	if one.Equal(other) {
		return true
	}
	first, firstErr := a.canonical(one)
	second, secondErr := a.canonical(other)
	return firstErr == nil && secondErr == nil && first == second
}

// growsInPlace reports whether the planned set is known to have all of the stored elements, and may have more.
func (a attribute) growsInPlace(stored, planned attr.Value) bool {
	if !a.canGrow {
		return false
	}
	elements := planned.(types.Set).Elements()
	isDropped := func(element attr.Value) bool { return !slices.ContainsFunc(elements, element.Equal) }
	return !slices.ContainsFunc(stored.(types.Set).Elements(), isDropped)
}

// validate refuses a configured value that breaks the spelling or the rule.
func (a attribute) validate(value attr.Value) error {
	if _, err := a.canonical(value); err != nil || a.rule == nil || value.IsNull() || value.IsUnknown() {
		return err
	}

	set, isSet := value.(types.Set)
	if !isSet {
		return a.rule(textOf(value))
	}
	var errs []error
	for _, element := range set.Elements() {
		errs = append(errs, a.validate(element))
	}
	return errors.Join(errs...)
}

// canonical returns a text that is equal for values with the same meaning.
func (a attribute) canonical(value attr.Value) (string, error) {
	if value.IsNull() || value.IsUnknown() {
		return value.String(), nil
	}

	if set, isSet := value.(types.Set); isSet {
		var items []string
		for _, element := range set.Elements() {
			if element.IsNull() {
				return "", errors.New("an element is null")
			}
			item, err := a.canonical(element)
			if err != nil {
				return "", err
			}
			items = append(items, item)
		}
		slices.Sort(items)
		return fmt.Sprintf("%q", slices.Compact(items)), nil
	}

	if a.spelling == nil {
		return value.String(), nil
	}
	return a.spelling(textOf(value))
}

func requiredText(description string) attribute {
	return attribute{Attribute: schema.StringAttribute{Required: true, Description: description}}
}

func optionalText(description string) attribute {
	return attribute{Attribute: schema.StringAttribute{Optional: true, Description: description}}
}

func defaultText(value, description string) attribute {
	if value != "" {
		description += " Default: `" + value + "`."
	}
	return attribute{Attribute: schema.StringAttribute{
		Optional: true, Computed: true, Default: stringdefault.StaticString(value), Description: description,
	}}
}

func computedText(description string) attribute {
	return attribute{Attribute: schema.StringAttribute{Computed: true, Description: description}}
}

func flag(description string) attribute {
	return attribute{Attribute: schema.BoolAttribute{
		Optional: true, Computed: true, Default: booldefault.StaticBool(false), Description: description,
	}}
}

func optionalFlag(description string) attribute {
	return attribute{Attribute: schema.BoolAttribute{Optional: true, Description: description}}
}

func requiredSet(description string) attribute {
	return attribute{Attribute: schema.SetAttribute{Required: true, ElementType: types.StringType, Description: description}}
}

// optionalSet is for sets in which the server tells null from empty.
func optionalSet(description string) attribute {
	return attribute{Attribute: schema.SetAttribute{Optional: true, ElementType: types.StringType, Description: description}}
}

func defaultEmptySet(description string) attribute {
	empty := setdefault.StaticValue(types.SetValueMust(types.StringType, nil))
	return attribute{Attribute: schema.SetAttribute{
		Optional: true, Computed: true, Default: empty, ElementType: types.StringType, Description: description,
	}}
}

// The attributes that several kinds have.
var (
	projectAttribute      = requiredText("The name of the project.")
	environmentAttribute  = requiredText("The name of the environment.")
	permissionsAttribute  = requiredSet("The permissions, such as `config:document:read`.")
	environmentsAttribute = optionalSet("The environments in scope. Default: all.")
	keyPrefixesAttribute  = optionalSet("The prefixes of the config keys in scope. Default: all.")
	networksAttribute     = optionalSet("The accepted client addresses or CIDR ranges. Default: all.").spelled(canonicalNetwork)
	forceDestroyAttribute = flag("Whether destroying it also deletes its configs. Apply it before you destroy.")

	versionAttribute = attribute{
		Attribute:  schema.Int64Attribute{Computed: true, Description: "The version, which is the precondition of the next write."},
		isVolatile: true,
	}
	secretAttribute = attribute{Attribute: schema.StringAttribute{
		Computed: true, Sensitive: true, Description: "The secret. **It is stored in the state.** It is null after an import.",
	}}
)
