// The file in which a process leaves its counts of routes to the next process with its id.

package guardian

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"
)

const (
	routeFileEnding = ".routes"
	// routeFileFormat is a part of the checksum, so that a file of another format counts as damaged.
	routeFileFormat = "go/3"
)

type savedRoutes struct {
	SavedAt time.Time
	Clock   time.Duration // at SavedAt, which ties all other times to the wall clock

	Entries        []*tally
	Unearned       []*tally
	NewerPaths     map[uint64]string
	OlderPaths     map[uint64]string
	Asked          []uint32
	IsAskedForAll  bool
	ChangedAt      time.Duration
	FlagsChangedAt map[string]time.Duration
	Candidates     map[uint64]takenCandidate
}

// routeFile returns an empty path if there is no cache folder.
func (c *Client) routeFile() string {
	if c.cache.path == "" {
		return ""
	}
	owner := sha256.Sum256(fmt.Appendf(nil, "%q", []string{c.settings.project, c.settings.environment, c.instance.id}))
	return filepath.Join(filepath.Dir(c.cache.path), fmt.Sprintf("%.16x%s", owner, routeFileEnding))
}

// loadRoutes replaces the clock and the table, so it runs before the client has goroutines.
func (c *Client) loadRoutes() {
	path := c.routeFile()
	content, err := os.ReadFile(path)
	// A file that stays would be counted again after a crash.
	if err != nil || os.Remove(path) != nil {
		return
	}

	var saved savedRoutes
	checksum, text, _ := bytes.Cut(content, []byte("\n"))
	if string(checksum) != routeChecksum(text) || json.Unmarshal(text, &saved) != nil {
		c.settings.log().Debug("guardian: ignoring a damaged file of routes", "path", path)
		return
	}
	if age := c.routes.startedAt.Sub(saved.SavedAt); age.Abs() <= routeMemory {
		c.routes.clockAtStart, c.routes.table = saved.Clock+max(age, 0), saved.table()
	}
}

func (c *Client) saveRoutes() {
	var text []byte
	c.routes.use(func(table *routeTable, now time.Duration) {
		if !table.isEmpty() {
			text, _ = json.Marshal(table.saved(now)) // it cannot fail for strings, integers and the present time
		}
	})
	if text == nil {
		return
	}

	path := c.routeFile()
	_, err := replaceFile(path, func(w *bufio.Writer) error {
		fmt.Fprintf(w, "%s\n%s", routeChecksum(text), text)
		return w.Flush()
	})
	if err != nil {
		c.settings.log().Info("guardian: cannot save the counts of routes", "error", err)
		return
	}
	removeOldRouteFiles(filepath.Dir(path))
}

func routeChecksum(text []byte) string {
	return fmt.Sprintf("%x", sha256.Sum256(append([]byte(routeFileFormat), text...)))
}

func removeOldRouteFiles(dir string) {
	entries, _ := os.ReadDir(dir) // a failure only leaves the files
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != routeFileEnding {
			continue
		}
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > routeMemory {
			os.Remove(filepath.Join(dir, entry.Name()))
		}
	}
}

// saved shares its tallies with the table.
func (t *routeTable) saved(now time.Duration) *savedRoutes {
	names := func(paths map[uint64]*tally) map[uint64]string {
		names := map[uint64]string{}
		for hash, route := range paths {
			names[hash] = route.Name
		}
		return names
	}
	candidates := maps.Clone(t.inherited)
	maps.Copy(candidates, t.candidates)
	return &savedRoutes{
		SavedAt:        time.Now(),
		Clock:          now,
		Entries:        t.entries(),
		Unearned:       t.unearned,
		NewerPaths:     names(t.paths.newer),
		OlderPaths:     names(t.paths.older),
		Asked:          t.asked,
		IsAskedForAll:  t.isAskedForAll,
		ChangedAt:      t.changedAt,
		FlagsChangedAt: t.flagsChangedAt,
		Candidates:     candidates,
	}
}

func (s *savedRoutes) table() *routeTable {
	t := newRouteTable()
	t.unearned, t.asked, t.isAskedForAll, t.changedAt = s.Unearned, s.Asked, s.IsAskedForAll, s.ChangedAt
	maps.Copy(t.flagsChangedAt, s.FlagsChangedAt)
	maps.Copy(t.inherited, s.Candidates)

	for _, entry := range s.Entries {
		switch {
		case entry.Flag != "":
			t.variants[entry.tallyKey] = entry
		case entry.Name == allRequests:
			t.all = entry
		default:
			t.routes[entry.Name] = entry
		}
	}
	for hash, name := range s.NewerPaths {
		t.paths.newer[hash] = t.routes[name]
	}
	for hash, name := range s.OlderPaths {
		t.paths.older[hash] = t.routes[name]
	}
	t.hasSeenPattern = !t.paths.isEmpty()
	return t
}
