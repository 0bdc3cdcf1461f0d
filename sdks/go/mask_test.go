package guardian

import (
	"fmt"
	"testing"
)

func TestTheMaskKeepsOldDocumentsOnlyOfUsedKeys(t *testing.T) {
	var m mask
	for version := range 3 {
		m.learn(&state{stable: configSet{
			"db":     {Key: "db", Content: document(fmt.Sprintf(`"%d-swordfish-%[1]d"`, version)), Secrets: []string{""}},
			"used":   {Key: "used", Content: document(fmt.Sprintf(`"%d-swo\u0072"`, version))},
			"unused": {Key: "unused", Content: document(fmt.Sprintf(`"fish-%d"`, version))},
		}}, nil, func(key string) bool { return key == "used" })
	}
	equal(t, len((*m.versions.Load())["unused"]), 1)
	equal(t, m.apply("0-swordfish-0, 0-swor, fish-0, fish-2"), "***, 0-swor, ***, fish-2")
}
