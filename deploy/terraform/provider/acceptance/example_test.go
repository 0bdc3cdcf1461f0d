package acceptance

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// TestExample is the short test of CI. It uses the module with the code of docs/terraform.md.
func TestExample(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	w.project = "checkout"
	require(os.CopyFS(filepath.Join(w.folder, "team"), os.DirFS("../../example")))
	page := string(must(os.ReadFile("../../../../docs/terraform.md")))
	w.write(regexp.MustCompile(`(?s)module "team" \{.*?\n\}`).FindString(page))
	w.tofu("init").exits(0)

	w.converge()
	w.has("environments/prod/policy", "approvals", "1")
	w.has("/projects/search/environments/prod/configs/database", "content.host", "search.db.example.org")

	w.edit("checkout.db.example.org", "no host")
	w.plan().exits(1, "validation_failed", "/host")

	w.edit("no host", "new.example.org")
	w.apply().exits(1, "change request 1 needs 1 approval")
	w.has("environments/prod/configs/database", "content.host", "checkout.db.example.org")
	w.approve("1")
	w.converge(waiting)
	w.has("environments/prod/configs/database", "content.host", "new.example.org")

	w.apply("-destroy").exits(1, "change request 2 needs 1 approval")
	w.approve("2")
	w.apply("-destroy").exits(1, "guardian_policy search/prod")
	w.has("/projects/checkout", "code", "project_not_found")
	w.has("/projects/search/api-keys", "items.0.name", "search in prod")
}
