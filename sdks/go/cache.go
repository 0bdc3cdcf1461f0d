// The file from which a client starts while the cluster is down, or while a stable config is invalid.

package guardian

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"sync"
	"time"
)

const (
	cacheBufferBytes   = 64 << 10
	cacheRetryInterval = 15 * time.Second
	withheldReason     = "it has secret values, which the cache keeps only with the option CacheSecrets"
)

var errNoCacheDir = errors.New("there is no cache folder: set GUARDIAN_CACHE_DIR")

type cache struct {
	settings *settings
	owner    cacheOwner
	path     string // empty if there is no folder
	// predecessor returns the file that serves while path does not exist, or nil.
	predecessor func() *cacheFile

	// Only the worker uses these.
	written       configSet
	writtenBound  configSet
	writtenErrors map[string]string
	seen          os.FileInfo // the file that this client has last read or written
	seenBound     configSet
	warnedKeys    map[string]bool
}

type cacheOwner struct {
	Servers     []string `json:"servers"`
	Project     string   `json:"project"`
	Environment string   `json:"environment"`
	Service     string   `json:"service"`
	Keys        []string `json:"keys"`
	Prefixes    []string `json:"prefixes"`
}

func (o cacheOwner) fileName() string {
	return fmt.Sprintf("%.16x.json", sha256.Sum256(fmt.Appendf(nil, "%q", o)))
}

type cacheFile struct {
	cacheOwner
	Revision      uint64    `json:"revision"`
	FlagsRevision uint64    `json:"flags_revision,omitempty"`
	Configs       configSet `json:"configs,omitzero"`
	Withheld      []string  `json:"withheld,omitempty"` // the keys of configs with secret values
	// Bound has the last version of each config that fitted a binding. A process writes Configs before it binds them.
	Bound configSet `json:"bound,omitzero"`
}

func newCache(s *settings) *cache {
	c := &cache{settings: s, owner: cacheOwner{s.servers, s.project, s.environment, s.labels["service"], s.keys, s.prefixes}}
	if dir := cmp.Or(s.cacheDir, os.Getenv("GUARDIAN_CACHE_DIR"), defaultCacheDir()); dir != "" {
		c.path = filepath.Join(dir, c.owner.fileName())
	}
	c.warnedKeys = map[string]bool{}
	c.predecessor = sync.OnceValue(c.findPredecessor)
	return c
}

func defaultCacheDir() string {
	if base := os.Getenv("XDG_CACHE_HOME"); base != "" {
		return filepath.Join(base, "guardian-sdk")
	}
	if home, err := os.UserHomeDir(); err == nil {
		return filepath.Join(home, ".cache", "guardian-sdk")
	}
	return ""
}

func (c *cache) load() (*cacheFile, error) {
	if c.path == "" {
		return nil, errNoCacheDir
	}
	file, err := readCacheFile(c.path)
	if errors.Is(err, os.ErrNotExist) && c.predecessor() != nil {
		return c.predecessor(), nil
	}
	if err == nil && !reflect.DeepEqual(file.cacheOwner, c.owner) {
		return nil, fmt.Errorf("the cache %s belongs to another environment or selection", c.path)
	}
	return file, err
}

func readCacheFile(path string) (*cacheFile, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("there is no cache: %w", err)
	}
	var file cacheFile
	intact := json.Unmarshal(content, &file) == nil && file.Configs != nil
	for _, cached := range file.Configs {
		intact = intact && cached.valid()
	}
	if !intact {
		return nil, fmt.Errorf("the cache %s is damaged", path)
	}
	return &file, nil
}

// lastBound returns the versions on which a bind may fall back. It reads the file, which other processes write too.
func (c *cache) lastBound() configSet {
	file, err := c.load()
	if err != nil {
		return nil
	}
	bound := maps.Clone(file.Bound)
	if bound == nil { // An earlier release wrote the file.
		bound = maps.Clone(file.Configs)
	}
	maps.DeleteFunc(bound, func(_ string, cached *config) bool { return !cached.valid() || !mayFallBack(cached) })
	return bound
}

// boundInFile is like lastBound, but reads the file only if another process has replaced it.
func (c *cache) boundInFile() configSet {
	now, err := os.Stat(c.path)
	// A new file may get the inode of an earlier one.
	if err != nil || !os.SameFile(now, c.seen) || !now.ModTime().Equal(c.seen.ModTime()) || now.Size() != c.seen.Size() {
		c.seen, c.seenBound = now, c.lastBound()
	}
	return c.seenBound
}

func (c *cache) read() (*state, error) {
	file, err := c.load()
	if err != nil {
		return nil, err
	}
	s := &state{revision: file.Revision, stable: file.Configs, errors: map[string]string{}, source: SourceCache}
	s.flagsRevision = file.FlagsRevision
	for _, key := range file.Withheld {
		s.errors[key] = withheldReason
	}
	return s, nil
}

func (c *cache) withholds(stable *config) bool {
	return len(stable.Secrets) > 0 && !c.settings.cacheSecrets
}

func (c *cache) warnOfWithheld(bound configSet) {
	for key, stable := range bound {
		if c.withholds(stable) && !c.warnedKeys[key] {
			c.warnedKeys[key] = true
			c.settings.log().Warn("guardian: the application cannot start during an outage", "key", key, "reason", withheldReason)
		}
	}
}

func (c *cache) write(s *state, bound configSet) error {
	isExcluded := func(key string, _ *config) bool { return !mayFallBack(s.stable[key]) }
	maps.DeleteFunc(bound, isExcluded)
	isWritten := c.written != nil && c.written.equal(s.stable) && maps.Equal(c.writtenErrors, s.errors)
	if isWritten && c.writtenBound.with(bound).equal(c.writtenBound) {
		return nil
	}
	c.written = nil // After a failure, even a return to the written configs must be written, to clear the status.

	file := cacheFile{cacheOwner: c.owner, Revision: s.revision, Configs: configSet{}, Bound: c.boundInFile().with(bound)}
	file.FlagsRevision = s.flagsRevision
	maps.DeleteFunc(file.Bound, isExcluded)
	file.Bound.share(s.stable)
	for key := range s.errors {
		if s.stable[key] == nil { // It exists, so no default may take its place.
			file.Withheld = append(file.Withheld, key)
		}
	}
	for key, stable := range s.stable {
		if c.withholds(stable) {
			file.Withheld = append(file.Withheld, key)
		} else {
			file.Configs[key] = stable
		}
	}

	info, err := replaceFile(c.path, file.writeTo)
	if err != nil {
		return err
	}
	c.written, c.writtenErrors, c.writtenBound = s.stable, s.errors, file.Bound
	c.seen, c.seenBound = info, file.Bound
	return nil
}

// replaceFile is atomic, and gives the file the mode 0600.
func replaceFile(path string, write func(*bufio.Writer) error) (os.FileInfo, error) {
	if path == "" {
		return nil, errNoCacheDir
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	temporary, err := os.CreateTemp(filepath.Dir(path), ".*.tmp")
	if err != nil {
		return nil, err
	}
	defer os.Remove(temporary.Name())

	writeErr := write(bufio.NewWriterSize(temporary, cacheBufferBytes))
	info, statErr := temporary.Stat() // After the rename, the path may already be another process's file.
	if err := cmp.Or(writeErr, statErr, temporary.Sync(), temporary.Close()); err != nil {
		return nil, err
	}
	return info, os.Rename(temporary.Name(), path)
}

// writeTo copies the documents as they are, because encoding/json would parse each. Flush returns any earlier error.
func (f cacheFile) writeTo(w *bufio.Writer) error {
	configs, bound := f.Configs, f.Bound
	f.Configs, f.Bound = nil, nil
	writeUnclosed(w, f)
	w.WriteString(`,"configs":`)
	configs.writeTo(w)
	w.WriteString(`,"bound":`)
	bound.writeTo(w)
	w.WriteString("}\n")
	return w.Flush()
}

func (s configSet) writeTo(w *bufio.Writer) {
	w.WriteString("{")
	separator := ""
	for key, c := range s {
		name, _ := json.Marshal(key) // it cannot fail for a string
		fmt.Fprintf(w, "%s%s:", separator, name)
		separator = ","

		writeUnclosed(w, &config{Key: c.Key, Secrets: c.Secrets, Schema: c.Schema})
		w.WriteString(`,"content":`)
		w.WriteString(string(c.Content))
		w.WriteString("}")
	}
	w.WriteString("}")
}

// writeUnclosed writes a struct without its closing brace, so that more members can follow.
func writeUnclosed(w *bufio.Writer, object any) {
	text, _ := json.Marshal(object) // it cannot fail for strings and integers
	w.Write(text[:len(text)-1])
}
