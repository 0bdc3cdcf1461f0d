// Lets tests lengthen the times after which the client gives up, so that a stalled machine cannot fail them.

package guardian

import (
	"os"
	"strconv"
	"time"
)

// patient returns limit itself outside tests. Its variable is no setting for users.
func patient(limit time.Duration) time.Duration {
	factor, err := strconv.ParseUint(os.Getenv("GUARDIAN_TEST_PATIENCE"), 10, 16)
	if err != nil || factor == 0 {
		return limit
	}
	return limit * time.Duration(factor)
}
