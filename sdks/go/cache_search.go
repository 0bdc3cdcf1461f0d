// Finds the cache that the application wrote before its list of servers changed.

package guardian

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"
)

// findPredecessor returns the most recently written file that fits, or nil.
func (c *cache) findPredecessor() *cacheFile {
	var newest *cacheFile
	var writtenAt time.Time
	dir := filepath.Dir(c.path)
	entries, _ := os.ReadDir(dir) // an unreadable folder has no cache
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !info.Mode().IsRegular() || filepath.Ext(entry.Name()) != ".json" || info.ModTime().Before(writtenAt) {
			continue
		}
		file, err := readCacheFile(filepath.Join(dir, entry.Name()))
		// The SDKs of other languages share the folder, and derive other names.
		if err == nil && file.fileName() == entry.Name() && c.owner.fits(file.cacheOwner) {
			newest, writtenAt = file, info.ModTime()
		}
	}
	return newest
}

func (o cacheOwner) fits(other cacheOwner) bool {
	sharesServer := slices.ContainsFunc(other.Servers, func(server string) bool { return slices.Contains(o.Servers, server) })
	other.Servers = o.Servers
	return sharesServer && reflect.DeepEqual(o, other)
}
