package acceptance

import "testing"

// enterSecret writes the config db with a new secret, as a person would.
func (w *workspace) enterSecret(pointer, content string) {
	w.Helper()
	w.send("PUT "+db+"?overwrite=true", `{"content": `+content+`, "mode": "merge", "secrets": ["`+pointer+`"]}`)
}

func TestASecretThatAPersonEnteredStays(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("db", `{ host = "one" }`, `mode = "merge"`))
	w.apply().exits(0)
	w.enterSecret("/login/password", `{"host": "one", "login": {"password": "by hand"}}`)
	w.plan().exits(0)

	w.variables["TF_VAR_token"] = "from code"
	w.write(`variable "token" { ephemeral = true }`, prodConfig("db", `{ host = "two", login = { user = "app" } }`,
		`mode = "merge"`, `secrets_wo = { "/token" = var.token }`, "secrets_wo_version = 1"))
	w.converge()
	w.has(db+"?reveal=true", "content", `{"host":"two","login":{"password":"by hand","user":"app"},"token":"from code"}`)

	w.write(prodConfig("db", `{ host = "two" }`, `mode = "merge"`))
	w.apply().exits(0, "removes the secret /token", "the secret /login/password stays")
	w.has(db+"?reveal=true", "content", `{"host":"two","login":{"password":"by hand"}}`)
	w.plan().exits(0)

	w.edit(`host = "two"`, `login = "none"`)
	w.plan().exits(1, "content has no object for the secret /login/password")
	w.edit(`login = "none"`, `login = { password = "plain" }`)
	w.plan().exits(1, `"/login/password" is a secret on the server`)

	w.edit(`login = { password = "plain" }`, `host = "two"`)
	w.apply("-replace=guardian_config.db").exits(1, "would lose the secret /login/password", "guardian delete db")
	w.write(prodConfig("db", "null", `mode = "hide"`))
	w.plan().exits(1, "would lose the secret /login/password")
	w.write()
	w.plan().exits(2, "will refuse to delete it", "would lose the secret /login/password")
	w.apply().exits(1, "would lose the secret /login/password")
	w.has(db+"?reveal=true", "content.login.password", "by hand")

	w.send("DELETE "+db, "")
	w.converge()
}

func TestASecretThatIsStillRollingOutStays(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("db", `{ host = "one" }`))
	w.apply().exits(0)
	w.send("PUT environments/prod/policy", `{"approvals": 0, "automatic": false, "min_plan": {"stages": [{"bake_seconds": 3600}]}}`)
	w.send("PUT "+db+"?overwrite=true&apply=when_ready", `{"content": {"host": "one", "password": "by hand"}, "secrets": ["/password"]}`)

	w.apply("-destroy").exits(1, "would lose the secret /password")
	w.has("changes/2", "code", "change_not_found")
	w.edit(`host = "one"`, `password = "plain"`)
	w.plan().exits(1, "/password looks like a password", "secrets_wo")
	w.write(prodConfig("db", `{ password = "plain" }`, `allow = ["plaintext"]`))
	w.plan().exits(1, `"/password" is a secret on the server`)
}

func TestIgnoredChangesKeepEverySecret(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("db", `{ host = "one" }`, `mode = "merge"`, `secrets_wo = { "/token" = "first" }`,
		"secrets_wo_version = 1", "lifecycle { ignore_changes = all }"),
		block("api_key", "it", `name = "app"`, `permissions = ["config:document:read"]`, "lifecycle { ignore_changes = all }"))
	w.converge()

	w.enterSecret("/password", `{"host": "one", "token": "second", "password": "by hand"}`)
	rotated := w.send("POST api-keys/"+w.get("api-keys").at("items.0.id")+"/rotate", "").at("key")
	w.apply().exits(0, "0 added, 0 changed, 0 destroyed")
	w.has(db+"?reveal=true", "content", `{"host":"one","token":"second","password":"by hand"}`)
	w.sendAs(rotated, "GET "+db, "")
}
