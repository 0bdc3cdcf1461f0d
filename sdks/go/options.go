// The options of Open.

package guardian

import (
	"context"
	"log/slog"
	"time"
)

// An Option configures [Open].
type Option func(*settings)

// Servers adds URLs of nodes. The default is GUARDIAN_SERVER, separated by commas.
func Servers(urls ...string) Option {
	return func(s *settings) { s.servers = append(s.servers, urls...) }
}

// Project names the project. The default is GUARDIAN_PROJECT.
func Project(name string) Option { return func(s *settings) { s.project = name } }

// Environment names the environment. The default is GUARDIAN_ENVIRONMENT, or else "default".
func Environment(name string) Option { return func(s *settings) { s.environment = name } }

// Token sets the API key. The default comes from GUARDIAN_TOKEN, GUARDIAN_TOKEN_FILE or GUARDIAN_TRUST_RULE.
func Token(token string) Option { return func(s *settings) { s.token = token } }

// CAFile names a PEM file whose certificates this client trusts in place of the system's. The default is
// GUARDIAN_CA_FILE.
func CAFile(path string) Option { return func(s *settings) { s.caFile = path } }

// Service names the application. The name is the instance's label "service", and a part of its id.
func Service(name string) Option { return Label("service", name) }

// Label adds a label, by which rollouts can select the instance.
func Label(name, value string) Option { return func(s *settings) { s.labels[name] = value } }

// Consumer adds consumers on whose contracts the application relies. The default is all contracts of its keys.
func Consumer(names ...string) Option {
	return func(s *settings) { s.consumers = append(s.consumers, names...) }
}

// Key adds configs to the selection. Without Key and [Prefix], the client follows all that its credential may read.
func Key(keys ...string) Option { return func(s *settings) { s.keys = append(s.keys, keys...) } }

// Prefix adds the configs whose keys begin with one of the prefixes to the selection.
func Prefix(prefixes ...string) Option {
	return func(s *settings) { s.prefixes = append(s.prefixes, prefixes...) }
}

// Timeout limits how long [Open] waits for the nodes. The default is GUARDIAN_TIMEOUT in seconds. Without either, Open
// waits five seconds for a node with a leader, and up to four more for a busy node and for stale configs.
func Timeout(d time.Duration) Option { return func(s *settings) { s.timeout = d } }

// CacheDir sets the folder of the cache. The default is GUARDIAN_CACHE_DIR, or else guardian-sdk in XDG_CACHE_HOME or
// in ~/.cache.
func CacheDir(path string) Option { return func(s *settings) { s.cacheDir = path } }

// CacheSecrets also writes configs with secret values to the cache, in plain text.
func CacheSecrets() Option { return func(s *settings) { s.cacheSecrets = true } }

// Health sets a check that runs every second and after each change, and may take ten seconds. If a healthy application
// fails it with a candidate, the candidate is rejected.
//
// The first call may come before [Open] returns, on another goroutine. Pass it what you create later through an
// [sync/atomic.Pointer], and return an error until then: the instance counts as starting for up to a minute.
func Health(check func(context.Context) error) Option { return func(s *settings) { s.check = check } }

// MaxAge is for serverless code: the client does nothing in the background, and takes no part in rollouts. A read of
// values older than d first asks the cluster, for at most the [Timeout]. Concurrent reads get the old values meanwhile.
// If a node is silent for a second, the read gets the old values too, and no read asks for the next 30 to 120 seconds.
func MaxAge(d time.Duration) Option { return func(s *settings) { s.maxAge = d } }

// SlowAfter sets the time after which [Client.Middleware] counts a response as slow. The default is one second.
func SlowAfter(d time.Duration) Option { return func(s *settings) { s.slowAfter = d } }

// Logger sets the logger. The default is [slog.Default].
func Logger(logger *slog.Logger) Option { return func(s *settings) { s.logger = logger } }
