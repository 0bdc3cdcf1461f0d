package guardian

import (
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func openLive(t *testing.T, options ...Option) *Client {
	c, err := Open(t.Context(), append(serve(t, oneState), options...)...)
	check(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// submit gives the client a state with these changes, as its stream would.
func submit(c *Client, changes ...*config) {
	next := *c.newestState()
	next.revision++
	for _, change := range changes {
		next.stable = next.stable.with(configSet{change.Key: change})
	}
	c.update(func() { c.submitLocked(&next) })
}

func change(t *testing.T, c *Client, changes ...*config) {
	submit(c, changes...)
	c.awaitWork(t.Context())
}

func TestASmallChangeParsesNoOtherDocument(t *testing.T) {
	large := document(`["` + strings.Repeat("a", 4<<20) + `"]`)
	c := openLive(t, CacheSecrets())
	a := mustBind(t, c, "a")
	change(t, c, &config{Key: "large", Content: large}, &config{Key: "db", Content: `"swordfish"`, Secrets: []string{""}})

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	change(t, c, &config{Key: "a", Content: "2"})
	change(t, c, &config{Key: "a", Content: "-1"})
	equal(t, c.mask.apply("it is swordf"), "it is ***")
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > uint64(len(large))/2 {
		t.Errorf("the changes allocated %d bytes", allocated)
	}

	equal(t, a.Get(), 2)
	file, err := c.cache.load()
	check(t, err)
	equal(t, file.Configs.equal(c.Snapshot().configs), true)
	equal(t, file.Bound, configSet{"a": {Key: "a", Content: "2"}})
}

func TestTheCacheKeepsWhatAnotherProcessHasBound(t *testing.T) {
	c := openLive(t)
	other := newCache(&c.settings)
	other.write(c.newestState(), configSet{"a": {Key: "a", Content: "7"}})
	change(t, c, &config{Key: "b", Content: "1"})
	equal(t, other.lastBound(), configSet{"a": {Key: "a", Content: "7"}})
}

func TestAFailedWriteShowsUntilOneSucceeds(t *testing.T) {
	var log recordedLog
	c := openLive(t, log.option())
	a := mustBind(t, c, "a")
	c.awaitWork(t.Context())
	check(t, os.Remove(c.cache.path))
	check(t, os.Mkdir(c.cache.path, 0o700))

	change(t, c, &config{Key: "a", Content: "2"})
	change(t, c, &config{Key: "a", Content: "3"})
	equal(t, a.Get(), 3)
	equal(t, strings.Contains(c.Status().CacheErr.Error(), c.cache.path), true)
	equal(t, log.count("cannot write the cache"), 1)

	check(t, os.Remove(c.cache.path))
	change(t, c, &config{Key: "a", Content: "1"})
	equal(t, c.Status().CacheErr, nil)
	equal(t, c.cache.lastBound()["a"].Content, "1")
}

func TestAFailedWriteIsRepeatedWithoutAChange(t *testing.T) {
	for name, trigger := range map[string]func(*Fake){
		"after a while": func(*Fake) { time.Sleep(cacheRetryInterval) },
		"at the close":  func(f *Fake) { f.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFake(t)
				f.settings.cacheDir = t.TempDir()
				f.cache = newCache(&f.settings)
				f.goroutines.Go(f.runCacheRetries)
				check(t, os.Mkdir(f.cache.path, 0o700))
				check(t, f.Set("a", 2))
				equal(t, f.Status().CacheErr != nil, true)

				check(t, os.Remove(f.cache.path))
				trigger(f)
				synctest.Wait()
				file, err := readCacheFile(f.cache.path)
				check(t, err)
				equal(t, file.Configs["a"].Content, "2")
			})
		})
	}
}

func TestARefreshRepeatsAFailedWrite(t *testing.T) {
	c := openLive(t, MaxAge(time.Hour))
	check(t, os.Remove(c.cache.path))
	check(t, os.Mkdir(c.cache.path, 0o700))
	change(t, c, &config{Key: "a", Content: "2"})
	equal(t, c.Status().CacheErr != nil, true)

	// A node that refuses the refresh brings no state, which would be written anyway.
	c.settings.servers = newSettings(serve(t, http.NotFound)).servers
	check(t, os.Remove(c.cache.path))
	c.poller.polledAt.Store(0)
	c.Snapshot()
	equal(t, c.Status().CacheErr, nil)
}

func TestABoundSecretThatIsNotCachedWarnsOnce(t *testing.T) {
	var log recordedLog
	c := openLive(t, log.option())
	mustBind(t, c, "a")
	for _, content := range []document{"2", "3"} {
		change(t, c, &config{Key: "a", Content: content, Secrets: []string{""}}, &config{Key: "b", Content: content, Secrets: []string{""}})
	}
	equal(t, log.count("cannot start during an outage"), 1)
}
