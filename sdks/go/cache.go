// The file from which a client starts while the cluster is down, or while a stable config is invalid.

package guardian

import (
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
	warned        bool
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
	Revision uint64    `json:"revision"`
	Configs  configSet `json:"configs"`
	Withheld []string  `json:"withheld,omitempty"` // the keys of configs with secret values
	// Bound has the last version of each config that fitted a binding. A process writes Configs before it binds them.
	Bound configSet `json:"bound"`
}

func newCache(s *settings) *cache {
	c := &cache{settings: s, owner: cacheOwner{s.servers, s.project, s.environment, s.labels["service"], s.keys, s.prefixes}}
	if dir := cmp.Or(s.cacheDir, os.Getenv("GUARDIAN_CACHE_DIR"), defaultCacheDir()); dir != "" {
		c.path = filepath.Join(dir, c.owner.fileName())
	}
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

func (c *cache) read() (*state, error) {
	file, err := c.load()
	if err != nil {
		return nil, err
	}
	s := &state{revision: file.Revision, stable: file.Configs, errors: map[string]string{}, source: SourceCache}
	for _, key := range file.Withheld {
		s.errors[key] = "it has secret values, which the cache keeps only with the option CacheSecrets"
	}
	return s, nil
}

func (c *cache) write(s *state, bound configSet) {
	isExcluded := func(key string, _ *config) bool { return !mayFallBack(s.stable[key]) }
	maps.DeleteFunc(bound, isExcluded)
	isWritten := c.written != nil && c.written.equal(s.stable) && maps.Equal(c.writtenErrors, s.errors)
	if isWritten && c.writtenBound.with(bound).equal(c.writtenBound) {
		return
	}

	file := cacheFile{cacheOwner: c.owner, Revision: s.revision, Configs: configSet{}, Bound: c.lastBound().with(bound)}
	maps.DeleteFunc(file.Bound, isExcluded)
	for key := range s.errors {
		if s.stable[key] == nil { // It exists, so no default may take its place.
			file.Withheld = append(file.Withheld, key)
		}
	}
	for key, stable := range s.stable {
		if len(stable.Secrets) == 0 || c.settings.cacheSecrets {
			file.Configs[key] = stable
		} else {
			file.Withheld = append(file.Withheld, key)
		}
	}
	if err := c.replace(&file); err == nil {
		c.written = s.stable
		c.writtenErrors = s.errors
		c.writtenBound = file.Bound
	} else if !c.warned {
		c.warned = true
		c.settings.log().Warn("guardian: cannot write the cache", "path", c.path, "error", err)
	}
}

func (c *cache) replace(file *cacheFile) error {
	if c.path == "" {
		return errNoCacheDir
	}
	if err := os.MkdirAll(filepath.Dir(c.path), 0o700); err != nil {
		return err
	}
	temporary, err := os.CreateTemp(filepath.Dir(c.path), ".*.tmp")
	if err != nil {
		return err
	}
	defer os.Remove(temporary.Name())
	if err := errors.Join(encodeJSON(temporary, file), temporary.Sync(), temporary.Close()); err != nil {
		return err
	}
	return os.Rename(temporary.Name(), c.path)
}
