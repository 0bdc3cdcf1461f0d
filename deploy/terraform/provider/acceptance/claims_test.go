package acceptance

import "testing"

func TestOneMembershipHasOneResource(t *testing.T) {
	w := newProject(t)
	w.send("PUT /groups/PROJECT", `{"display_name": "Team"}`)
	viewer := block("member", "viewer", `subject = "group:PROJECT"`, `role = "viewer"`)
	admin := block("member", "admin", `subject = "group:PROJECT"`, `role = "admin"`, `environments = ["prod"]`)

	w.write(viewer, admin)
	w.apply().exits(1, "another resource manages it too")
	w.has("members/group:PROJECT", "code", "member_not_found")

	w.write(viewer)
	w.apply().exits(0)
	w.write(viewer, admin)
	w.plan().exits(1, "another resource manages it too")
	w.write(admin)
	w.apply().exits(1, "add a `moved` block")
	w.has("members/group:PROJECT", "role", "viewer")

	// Only the apply knows that the subjects are equal.
	w.write(viewer, admin, `resource "terraform_data" "group" { input = "PROJECT" }`)
	w.edit(`"group:PROJECT"`, `"group:${terraform_data.group.output}"`)
	w.apply().exits(1, "another resource manages it too")
}

func TestAPlanExplainsHowPeopleAreNamed(t *testing.T) {
	w := newProject(t)
	w.write(block("member", "ann", `subject = "ann@example.org"`, `role = "viewer"`),
		block("member", "devs", `subject = "Group:Devs"`, `role = "viewer"`),
		block("policy", "it", `environment = "prod"`, "approvals = 1", `approvers = ["bob@example.org"]`))
	w.plan().exits(1, `"ann@example.org" is an email address`, `"bob@example.org" is an email address`,
		"neither the id of a user nor group:NAME", "guardian user list")

	w.write(block("member", "devs", `subject = "group:nobody"`, `role = "onlooker"`))
	w.plan().exits(2, "group nobody does not exist", "role onlooker does not exist")
}
