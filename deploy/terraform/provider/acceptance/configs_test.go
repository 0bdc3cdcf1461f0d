package acceptance

import (
	"archive/zip"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const db = "environments/prod/configs/db"

const readDB = `
data "guardian_config" "db" {
  project     = "PROJECT"
  environment = "prod"
  key         = "db"
  depends_on  = [guardian_config.db]
}
output "db" { value = data.guardian_config.db.content }
`

// writeSecretDB declares the config db with the host "one" and a password.
func (w *workspace) writeSecretDB(password string, blocks ...string) {
	w.variables["TF_VAR_password"] = password
	w.write(append(blocks, `variable "password" { ephemeral = true }`, prodConfig("db", `{ host = "one" }`,
		`mode = "merge"`, `secrets_wo = { "/password" = var.password }`, "secrets_wo_version = 1"))...)
}

func TestAConfigIsItsOwnLayer(t *testing.T) {
	w := newProject(t)
	w.send("PUT environments/default/configs/db?overwrite=true", `{"content": {"pool": 5, "old": 1}}`)
	w.send("PUT environments/default/configs/hidden?overwrite=true", `{"content": 1}`)
	w.send("POST schemas", `{"name": "any", "schema": {}}`)
	w.file("large.txt", strings.Repeat("x", 900_000))
	w.write(readDB, prodConfig("db", `{ host = "one", old = null }`, `mode = "merge"`, `schema = "any"`),
		prodConfig("hidden", "null", `mode = "hide"`), prodConfig("large", `sensitive(file("large.txt"))`))
	w.converge()
	w.equal(w.state().at("outputs.db.value"), `{"pool":5,"host":"one"}`)
	w.has(db+"?layer=own", "content", `{"host":"one","old":null}`)
	w.has("environments/prod/configs/hidden", "code", "config_not_found")
	w.has("environments/prod/configs/large", "content", strings.Repeat("x", 900_000))

	// Only the version shows this outside change.
	w.write(prodConfig("db", `{ host = "two" }`, `mode = "merge"`, `schema = "any"`))
	w.plan("-out=saved").exits(2)
	w.send("PUT "+db+"?overwrite=true", `{"content": {"host":"one","old":null}, "mode": "merge", "schema": {"name": "any", "version": 1}}`)
	w.apply("saved").exits(1, "version_conflict")
	w.has(db, "content.host", "one")
	w.apply().exits(0)
	w.has("schemas/any/configs", "items.0.pinned_version", "1")

	w.edit(`schema = "any"`, "")
	w.converge()
	w.has(db, "schema", "null")

	w.plan("-destroy", "-out=saved").exits(2)
	w.send("PUT "+db+"?overwrite=true", `{"content": {"host": "outside"}, "mode": "merge"}`)
	w.apply("saved").exits(1, "changed since the plan")
	w.has(db, "content.host", "outside")
}

func TestAPlanChecksDocumentsAgainstItsOwnSchemasAndBases(t *testing.T) {
	w := newProject(t)
	w.write(
		block("schema", "it", `name = "pool"`,
			`content = jsonencode({ required = ["host"], properties = { size = { maximum = 10, minimun = 1 } } })`),
		block("environment", "it", `name = "new"`, `base = "prod"`),
		prodConfig("db", `{ host = "one" }`, "schema = guardian_schema.it.name"),
		block("config", "top", "environment = guardian_environment.it.name", "key = guardian_config.db.key",
			`mode = "merge"`, "content = jsonencode({ size = 11 })"))
	w.plan().exits(1, "did you mean `minimum`", `allow = ["unknown_keyword"]`)

	w.edit(`name = "pool"`, `name = "pool"`+"\n"+`allow = ["unknown_keyword"]`)
	w.plan().exits(1, "/new/db", "validation_failed", "did you mean `minimum`")

	w.edit("size = 11", "size = 9")
	w.converge()

	w.edit("maximum = 10", "maximum = 20")
	w.edit("size = 9", "size = 21")
	w.plan().exits(1, "validation_failed")
	w.edit("size = 21", "size = 19")
	w.converge()
	w.has("environments/new/configs/db", "content.size", "19")

	w.edit("maximum = 20", "maximum = 5")
	w.plan().exits(2, "the apply will fail", "new/db /size")

	w.edit("maximum = 5", "maximum = terraform_data.limit.output")
	w.edit("size = 19", "size = 29")
	w.edit(`"one"`, `"host${terraform_data.limit.output}"`)
	w.write(w.source, `resource "terraform_data" "limit" { input = 30 }`)
	w.converge()
	w.has("environments/new/configs/db", "content", `{"host":"host30","size":29}`)
}

func TestSecretsAreInNoFileAndNoOutput(t *testing.T) {
	w := newProject(t)
	w.send("POST schemas", `{"name": "db", "schema": {"properties": {"password": {"minLength": 12}}}}`)
	w.send("PUT environments/default/configs/db?overwrite=true", `{"content": {}, "schema": {"name": "db"}}`)
	w.variables["TF_LOG"] = "trace"
	w.variables["TF_LOG_PATH"] = "log"
	w.writeSecretDB("otter", readDB)
	texts := map[string]string{"refusal": w.plan().exits(1, "the secret fails `minLength`")}

	w.variables["TF_VAR_password"] = "otter-by-the-river"
	texts["plan"] = w.plan("-out=saved").exits(2)
	texts["apply"] = w.apply("saved").exits(0)
	w.has(db+"?reveal=true", "content.password", "otter-by-the-river")
	w.equal(w.state().at("outputs.db.value"), `{"host":"one"}`)

	texts["state"] = w.state().body
	texts["log"] = string(must(os.ReadFile(filepath.Join(w.folder, "log"))))
	saved := must(zip.OpenReader(filepath.Join(w.folder, "saved")))
	defer saved.Close()
	for _, file := range saved.File {
		texts["saved plan"] += string(must(io.ReadAll(must(file.Open()))))
	}
	for name, text := range texts {
		if strings.Contains(text, "otter") || !strings.Contains(text, "guardian_config") {
			t.Errorf("the %s has the secret, or lacks the config", name)
		}
	}
}

func TestSecretsFollowTheirVersionAndTheirCiphertext(t *testing.T) {
	w := newProject(t)
	w.writeSecretDB("first")
	w.converge()

	w.variables["TF_VAR_password"] = "second"
	w.edit(`"one"`, `"two"`)
	w.apply().exits(0)
	w.has(db+"?reveal=true", "content", `{"host":"two","password":"first"}`)
	w.edit("version = 1", "version = 2")
	w.apply().exits(0)
	w.has(db+"?reveal=true", "content.password", "second")

	w.send("PUT "+db+"?overwrite=true", `{"content": {"host": "two", "password": "outside"}, "mode": "merge"}`)
	w.apply("-refresh-only").exits(0)
	w.converge()
	w.has(db+"?reveal=true", "content.password", "second")

	w.write(prodConfig("db", `{ password = "plain" }`))
	w.plan().exits(1, `"/password" is a secret on the server`, "secrets_wo")
	w.write(prodConfig("db", "{}"))
	w.plan().exits(2, "removes the secret /password")
}

// This test is not parallel, because the rotation reaches all projects.
func TestARotationOfTheRootKeyIsNoDrift(t *testing.T) {
	w := newWorkspace(t)
	w.send("POST /projects", `{"name": "PROJECT"}`)
	w.send("POST environments", `{"name": "prod", "base": "default"}`)
	w.writeSecretDB("first")
	w.apply().exits(0)

	before := w.get("/cluster/secret-key").at("current_root_key")
	keys := filepath.Join(shared.folder, "guardian-dev", "node1", "secrets")
	require(exec.Command(os.Getenv("GUARDIAN_BIN"), "root-key", "new", keys).Run())
	w.until("the new root key", func() bool { return w.get("/cluster/secret-key").at("members.0.current_root_key") != before })
	w.has("/cluster/secret-key", "seeds.0.root_key", w.send("POST /cluster/secret-key/rotate", "{}").at("root_key"))
	w.plan().exits(0)

	w.edit(`"one"`, `"two"`)
	w.apply().exits(0)
	w.has(db+"?reveal=true", "content", `{"host":"two","password":"first"}`)
}
