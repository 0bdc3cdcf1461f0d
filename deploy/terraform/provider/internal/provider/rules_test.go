package provider

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"
)

func TestBatchesKeepTheLayersOfAKeyTogether(t *testing.T) {
	batches := batchesByKey([]listedConfig{{Key: "b"}, {Key: "a"}, {Key: "c"}, {Key: "b"}}, 2)
	wanted := [][]listedConfig{{{Key: "a"}}, {{Key: "b"}, {Key: "b"}}, {{Key: "c"}}}
	if !slices.EqualFunc(batches, wanted, slices.Equal) {
		t.Error(batches)
	}
}

func TestAnAPIKeyExpires(t *testing.T) {
	key := apiKey{ExpiresAt: new("1970-01-01T00:00:10.000Z")}
	if key.statusAt(time.Unix(9, 0)) != "active" || key.statusAt(time.Unix(10, 0)) != "expired" {
		t.Error("the status does not change at the expiry")
	}
}

func TestSecretValuesHaveNoPartInAMarker(t *testing.T) {
	fingerprint := func(password string, version int64) string {
		model := config{Content: "{}", Secrets: map[string]*string{"/password": &password}, SecretsVersion: &version}
		return configKind.fingerprint(configKind.values(t.Context(), model))
	}
	if fingerprint("one", 1) != fingerprint("other", 1) || fingerprint("one", 1) == fingerprint("one", 2) {
		t.Error("the fingerprint must depend on the version alone")
	}
}

// The marker of an open request from 0.4.0 must still match.
func TestAPolicyWithoutAutomaticKeepsItsFingerprintAndItsBody(t *testing.T) {
	model := policy{Project: "shop", Environment: "prod", Approvals: 1, Exceptions: "[]", WeeklyFreezes: "[]"}
	fingerprint := func() string { return policyKind.fingerprint(policyKind.values(t.Context(), model)) }
	const released = "7b33b051d053c2ac52f34d68c63dd38a"
	if fingerprint() != released {
		t.Error(fingerprint())
	}
	write, err := model.put()
	if body, _ := json.Marshal(write.Body); err != nil || string(body) != `{"approvals":1,"exceptions":[],"weekly_freezes":[]}` {
		t.Error(string(body), err)
	}

	model.Automatic = new(false)
	if fingerprint() == released {
		t.Error("a named value has no part in the fingerprint")
	}
}

func TestWhichGuardsAreASuccess(t *testing.T) {
	check := func(guard string, isAutomatic, wanted bool) {
		t.Helper()
		request := changeRequest{State: "applied"}
		request.Guard.State = guard
		request.Impact.Automatic = isAutomatic
		if request.hasSucceeded() != wanted {
			t.Error(request)
		}
	}
	check("untested", false, true)
	check("watching", true, true)
	check("watching", false, false)
	check("waiting", true, true)
	check("waiting", false, true)
	check("undone", true, false)
	check("failed", true, false)
}

// A refresh by 0.4.0 put every secret into secret_pointers, and cleared the version if that changed the digest.
func TestOnlyAStateWithAVersionOwnsItsSecrets(t *testing.T) {
	read := func(version *int64) config {
		current := config{Content: `{"password": "sealed"}`}
		pointers := []string{"/password"}
		known := config{Content: "{}", SecretPointers: pointers, SecretsVersion: version}
		if err := errors.Join(current.extractSecrets(pointers), current.ignoreForeignSecrets(known)); err != nil {
			t.Fatal(err)
		}
		return current
	}

	if own := read(new(int64(1))); len(own.foreignSecrets()) != 0 || *own.SecretsDigest != digest(`map["/password":"sealed"]`) {
		t.Error(own)
	}
	if foreign := read(nil); len(foreign.SecretPointers) != 0 || foreign.SecretsDigest != nil {
		t.Error(foreign)
	}
}

func TestOnlyEqualStoredResourcesMayShareAnObject(t *testing.T) {
	var all claims
	stored := claim{isStored: true, fingerprint: "one"}
	if isRepeated, err := all.add("it", stored); isRepeated || err != nil {
		t.Error("the first claim:", err)
	}
	if isRepeated, err := all.add("it", stored); !isRepeated || err != nil {
		t.Error("an equal claim:", err)
	}
	if _, err := all.add("it", claim{isStored: true, fingerprint: "other"}); err != errManagedTwice {
		t.Error("another claim:", err)
	}
	if err := all.addRemoval("it"); err != errRemovedAndManaged {
		t.Error("a removal:", err)
	}
}
