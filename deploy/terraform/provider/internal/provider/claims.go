package provider

import (
	"errors"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/resource"
)

// claimedKey is in the private data of a resource that has made its claim.
const claimedKey = "claimed"

var (
	errManagedTwice = errors.New("another resource manages it too, and each would undo the other. Keep one of them. " +
		"If both are in the state, also run `tofu state rm ADDRESS` for the other, so that the object is not deleted")
	errRemovedAndManaged = errors.New("one resource deletes it, while another manages it. If the resource has a new address, " +
		"add a `moved` block. Otherwise, run `tofu state rm ADDRESS` for the old one, or apply its removal first")
)

// claim says that a resource manages an object.
type claim struct {
	// isStored is false if the plan creates the object.
	isStored    bool
	fingerprint string
}

// claims are the objects that the resources of one plan manage or delete, by subject. OpenTofu does not notice that two
// resources are one object, and it applies them in parallel, so that both would find the object missing.
type claims struct {
	mutex   sync.Mutex
	managed map[string]claim
	removed map[string]bool
}

// add reports whether another stored resource has made the same claim. Any other second claim is an error.
func (c *claims) add(subject string, next claim) (isRepeated bool, err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()

	earlier, isTaken := c.managed[subject]
	switch {
	case c.removed[subject]:
		return false, errRemovedAndManaged
	case isTaken && (earlier != next || !next.isStored):
		return false, errManagedTwice
	case c.managed == nil:
		c.managed = map[string]claim{}
	}
	c.managed[subject] = next
	return isTaken, nil
}

func (c *claims) addRemoval(subject string) error {
	c.mutex.Lock()
	defer c.mutex.Unlock()

	if _, isTaken := c.managed[subject]; isTaken {
		return errRemovedAndManaged
	}
	if c.removed == nil {
		c.removed = map[string]bool{}
	}
	c.removed[subject] = true
	return nil
}

// has reports whether the plan has a resource for the object. It knows all on which the asking resource depends.
func (c *claims) has(kindName, importID string) bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	_, isTaken := c.managed[kindName+" "+importID]
	return isTaken
}

// claimOnce claims the planned object. OpenTofu plans a replacement a second time, as a creation, and passes only the
// private data on.
func (l *lifecycle[M]) claimOnce(o *operation, plan values, request resource.ModifyPlanRequest, response *resource.ModifyPlanResponse) error {
	isStored := !request.State.Raw.IsNull()
	if isStored {
		mustConvert(response.Private.SetKey(o.ctx, claimedKey, []byte("true")))
	} else if claimed, _ := request.Private.GetKey(o.ctx, claimedKey); claimed != nil {
		return nil
	}
	if !l.isNamed(plan) {
		return nil
	}

	isRepeated, err := o.claims.add(o.subject, claim{isStored: isStored, fingerprint: l.fingerprint(plan)})
	if isRepeated {
		o.warn("two resources manage it. Remove one of them, and run `tofu state rm ADDRESS` for it")
	}
	return err
}
