package provider

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"guardian.example/terraform-provider-guardian/internal/api"
	"guardian.example/terraform-provider-guardian/internal/client"
)

var (
	subjectPattern = regexp.MustCompile(`^(group:)?[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)
	builtInRoles   = []string{"viewer", "editor", "admin"}
)

type member struct {
	Project      string   `tfsdk:"project" json:"-"`
	Subject      string   `tfsdk:"subject" json:"-"`
	Role         string   `tfsdk:"role" json:"role"`
	Environments []string `tfsdk:"environments" json:"environments,omitzero"`
	KeyPrefixes  []string `tfsdk:"key_prefixes" json:"key_prefixes,omitzero"`
}

var memberKind = kind[member]{
	name:        "guardian_member",
	description: "The role of an existing user or group in a project. A subject has only one role there, and so only one resource.",
	identity:    []string{"project", "subject"},
	missing:     client.MemberNotFound,
	attributes: map[string]attribute{
		"project":      projectAttribute,
		"subject":      requiredText("`group:NAME`, or the id of a user from `guardian user list`.").limited(requireSubject),
		"role":         requiredText("`viewer`, `editor`, `admin` or a custom role."),
		"environments": environmentsAttribute,
		"key_prefixes": keyPrefixesAttribute,
	},

	check: checkMember,

	// The replacement of a role deletes its members before OpenTofu gives them the new name.
	isCollateral: func(o *operation, prior member) bool {
		_, isDeleted := o.deletedRoles.Load(prior.Role)
		return isDeleted
	},

	read: func(o *operation, known member) (member, error) {
		current := member{Project: known.Project, Subject: known.Subject}
		err := o.call(api.GetProjectMember(known.Project, known.Subject), &current)
		return current, err
	},

	create: func(o *operation, wanted *member) error {
		return o.call(wanted.put(), nil)
	},

	update: func(o *operation, change transition[member]) error {
		return o.call(change.wanted.put(), nil)
	},

	remove: func(o *operation, prior member) error {
		return o.call(api.RemoveProjectMember(prior.Project, prior.Subject), nil)
	},
}

// put removes a limit by name, because the member would keep one that is only left out.
func (m member) put() api.Request {
	return api.PutProjectMember(m.Project, m.Subject).WithBody(struct {
		member
		AllEnvironments bool `json:"all_environments,omitzero"`
		AllKeyPrefixes  bool `json:"all_key_prefixes,omitzero"`
	}{m, m.Environments == nil, m.KeyPrefixes == nil})
}

func requireSubject(subject string) error {
	if err := refuseEmail(subject); err != nil {
		return err
	}
	if !subjectPattern.MatchString(subject) {
		return fmt.Errorf("%q is neither the id of a user nor group:NAME. "+
			"`guardian user list` shows the ids, and `guardian group list` the names", subject)
	}
	return nil
}

func refuseEmail(user string) error {
	if strings.Contains(user, "@") {
		return fmt.Errorf("%q is an email address, but a user is named by its id. `guardian user list` shows the id", user)
	}
	return nil
}

// checkMember reads all that the membership names, because its write has no dry run.
func checkMember(o *operation, change plannedChange[member]) error {
	if !change.isKnown {
		return nil
	}
	wanted := change.wanted
	o.warnOfMissingEnvironments(wanted.Environments)

	subject := api.GetUser(wanted.Subject)
	if group, isGroup := strings.CutPrefix(wanted.Subject, "group:"); isGroup {
		subject = api.ListGroupMembers(group).WithQuery("page_size", "1")
	}
	reads := []api.Request{subject, api.GetProject(wanted.Project)}
	if !slices.Contains(builtInRoles, wanted.Role) && !o.claims.has(roleType, wanted.Role) {
		reads = append(reads, api.GetRole(wanted.Role))
	}

	for _, read := range reads {
		if err := o.judgeWrite(o.call(read, nil)); err != nil {
			return err
		}
	}
	return nil
}
