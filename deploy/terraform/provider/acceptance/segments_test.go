package acceptance

import "testing"

const (
	betaFlag = `{ state = "ENABLED", variants = { on = true, off = false }, defaultVariant = "off",
		targeting = { "if" = [{ "if" = ["segment:beta", false, false] }, "on", "off"] } }`
	copiedUsers = "content.targeting.if.0.if.1.in.1"
	cart        = "environments/prod/configs/cart"
)

func (w *workspace) writeBetaFlag(lines ...string) {
	w.write(prodConfig("beta", `{ users = ["ann"] }`, `schema = "guardian.segment"`),
		prodConfig("cart", betaFlag, append(lines, "depends_on = [guardian_config.beta]")...))
}

func TestAFlagWithASegmentSettles(t *testing.T) {
	w := newProject(t)
	// The layer inherits its binding.
	w.send("PUT environments/default/configs/cart?overwrite=true",
		`{"content": {"state": "ENABLED", "variants": {"off": false}, "defaultVariant": "off"}, "schema": {"name": "guardian.flag"}}`)
	w.writeBetaFlag()
	w.converge()

	w.edit(`"ann"`, `"bob"`)
	w.converge()
	w.has(cart, copiedUsers, `["bob"]`)

	w.edit(`"bob"`, `"cat"`)
	w.edit(`defaultVariant = "off"`, `defaultVariant = "on"`)
	w.converge()
	w.has(cart, copiedUsers, `["cat"]`)
	w.has(cart, "content.defaultVariant", "on")

	w.edit(`"segment:beta", false`, `"segment:beta", true`)
	w.plan().exits(0)
}

func TestAFlagWithASegmentIsApproved(t *testing.T) {
	w := protectedProject(t, `{"approvals": 1}`)
	w.writeBetaFlag(`schema = "guardian.flag"`)
	running := w.apply(waiting)
	w.approve("1")
	w.approve("2")
	running.exits(0, "2 added")
	w.has(cart, copiedUsers, `["ann"]`)
	w.plan().exits(0)
}

func TestADocumentThatIsNoFlagHasNoCopies(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("cart", betaFlag))
	w.apply().exits(0)
	w.edit(`"segment:beta", false`, `"segment:beta", true`)
	w.converge()
	w.has(cart, "content.targeting.if.0.if.1", "true")
}
