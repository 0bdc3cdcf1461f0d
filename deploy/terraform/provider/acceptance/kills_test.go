package acceptance

import (
	"strings"
	"testing"
)

const (
	plainFlag  = `{ state = "ENABLED", variants = { on = true, off = false }, defaultVariant = "on" }`
	flagStart  = `{"schema": {"name": "guardian.flag"}, "content": {"state": "ENABLED", "variants": {"on": true, "off": false}, "defaultVariant": "on"`
	killedFlag = flagStart + `, "targeting": {"if": ["killed", "off", null]}}}`
	killMark   = "content.targeting.if.0"
)

func TestAKillByAPersonStays(t *testing.T) {
	w := newProject(t)
	flag := prodConfig("cart", plainFlag, `schema = "guardian.flag"`)
	w.write(flag)
	w.apply().exits(0)
	w.send("PUT "+cart+"?overwrite=true", killedFlag)

	w.write(flag, prodConfig("db", "1"))
	w.apply().exits(0, "1 added, 0 changed", "the flag is killed")
	w.apply("-replace=guardian_config.cart").exits(1, "guardian flag on cart")
	w.edit(`defaultVariant = "on"`, `defaultVariant = "off"`)
	w.apply().exits(1, "this write would end that", "guardian flag on cart")
	w.write()
	w.apply().exits(1, "would end the kill")
	w.has(cart, killMark, "killed")

	// Only a write with a version ends a kill.
	w.send("POST transactions", `{"operations": [{"op": "put", "environment": "prod", "key": "cart", "expected_version": 2, `+flagStart[1:]+"}}]}")
	w.converge()
}

func TestAKillInContentEndsWithIt(t *testing.T) {
	const kill = `, targeting = { "if" = ["killed", "off", null] } })`
	w := newProject(t)
	w.send("PUT "+cart+"?overwrite=true", killedFlag)
	w.write("import {\nto = guardian_config.cart\nid = \"PROJECT/prod/cart\"\n}", prodConfig("cart", plainFlag, `schema = "guardian.flag"`))
	w.apply().exits(0, "1 imported, 0 added, 0 changed")
	w.has(cart, killMark, "killed")

	w.edit(" })", kill)
	w.converge()
	w.edit(kill, " })")
	if output := w.plan().exits(2, "this ends the kill"); strings.Contains(output, "stays killed") {
		t.Fatal(output)
	}
	w.converge()
	w.has(cart, killMark, "")
}

func TestANewLayerEndsNoKillOfItsBase(t *testing.T) {
	w := newProject(t)
	w.send("PUT environments/default/configs/cart?overwrite=true", killedFlag)
	w.write(prodConfig("cart", plainFlag))
	w.apply().exits(1, "this write would end that")
	w.has(cart, killMark, "killed")
}

func TestAKillThatMissesAnHeirFailsAndNamesIt(t *testing.T) {
	w := newProject(t)
	w.write(prodConfig("cart", plainFlag, `schema = "guardian.flag"`))
	w.apply().exits(0)
	w.send("POST environments", `{"name": "eu", "base": "prod"}`)
	w.send("PUT environments/eu/configs/cart?overwrite=true", `{"mode": "replace", `+flagStart[1:]+"}}")

	w.edit(" })", `, targeting = { "if" = ["killed", "off", null] } })`)
	w.apply().exits(1, "not everywhere", "eu overrides")
	w.has(cart, killMark, "killed")
}
