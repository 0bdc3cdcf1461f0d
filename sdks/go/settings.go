// Completes the options from the variables, and checks them before any request.

package guardian

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const maxSelectors = 100

var (
	labelName  = regexp.MustCompile(`^[a-z][a-z0-9._-]{0,62}$`)
	labelValue = regexp.MustCompile(`^[ -~]{1,128}$`)
)

type settings struct {
	servers                    []string
	project, environment       string
	token, tokenFile           string // an API key, or the token to exchange under trustRule
	trustRule                  string
	labels                     map[string]string
	consumers, keys, prefixes  []string
	timeout, maxAge, slowAfter time.Duration
	timeoutIsLimit             bool // The user has set the timeout. Only the default may be outlasted by a start.
	caFile                     string
	roots                      *x509.CertPool // nil for those of the system
	offlineFile                string
	cacheDir                   string
	cacheSecrets               bool
	check                      func(context.Context) error
	logger                     *slog.Logger
}

func newSettings(options []Option) settings {
	s := settings{labels: map[string]string{}, slowAfter: time.Second}
	for _, option := range options {
		option(&s)
	}
	if slices.Contains(s.prefixes, "") {
		s.keys, s.prefixes = nil, nil
	}
	s.keys, s.prefixes, s.consumers = sortedSet(s.keys), sortedSet(s.prefixes), sortedSet(s.consumers)
	return s
}

func (s *settings) complete() error {
	s.project = cmp.Or(s.project, os.Getenv("GUARDIAN_PROJECT"))
	s.environment = cmp.Or(s.environment, os.Getenv("GUARDIAN_ENVIRONMENT"), "default")
	return errors.Join(s.completeServers(), s.completeToken(), s.completeTimeout(), s.completeRoots(), s.validate())
}

func (s *settings) completeServers() error {
	if len(s.servers) == 0 {
		s.servers = strings.Fields(strings.ReplaceAll(os.Getenv("GUARDIAN_SERVER"), ",", " "))
	}
	if len(s.servers) == 0 {
		return errors.New("no servers: set GUARDIAN_SERVER or the option Servers")
	}
	for i, server := range s.servers {
		u, err := url.Parse(server)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || strings.ContainsAny(server, "@?#") {
			return fmt.Errorf("entry %d of the servers (GUARDIAN_SERVER) must be a URL such as https://host:8080", i+1)
		}
		s.servers[i] = strings.TrimRight(server, "/")
	}
	s.servers = sortedSet(s.servers)
	return nil
}

func (s *settings) completeToken() error {
	variable := "GUARDIAN_TOKEN"
	if s.token = cmp.Or(s.token, os.Getenv(variable)); s.token == "" {
		s.tokenFile = os.Getenv(variable + "_FILE")
	}
	if rule := os.Getenv("GUARDIAN_TRUST_RULE"); rule != "" && s.token == "" && s.tokenFile == "" {
		variable = "GUARDIAN_OIDC_TOKEN"
		s.trustRule, s.token, s.tokenFile = rule, os.Getenv(variable), os.Getenv(variable+"_FILE")
	}
	if _, err := s.readToken(); err != nil {
		return fmt.Errorf("%w: set %s, %[2]s_FILE or the option Token", err, variable)
	}
	return nil
}

func (s *settings) readToken() (string, error) {
	token := s.token
	if s.tokenFile != "" {
		content, err := os.ReadFile(s.tokenFile)
		if err != nil {
			return "", err
		}
		token = string(content)
	}
	words := strings.Fields(token)
	if len(words) != 1 {
		return "", errors.New("the token is missing or not one word")
	}
	return words[0], nil
}

func (s *settings) completeTimeout() error {
	s.timeoutIsLimit = s.timeout != 0 || os.Getenv("GUARDIAN_TIMEOUT") != ""
	if s.timeout == 0 {
		if seconds, err := strconv.ParseFloat(cmp.Or(os.Getenv("GUARDIAN_TIMEOUT"), "5"), 64); err == nil {
			s.timeout = time.Duration(seconds * float64(time.Second))
		}
	}
	if s.timeout <= 0 {
		return errors.New("the timeout (GUARDIAN_TIMEOUT) must be a positive number of seconds")
	}
	return nil
}

func (s *settings) completeRoots() error {
	path := cmp.Or(s.caFile, os.Getenv("GUARDIAN_CA_FILE"))
	if path == "" {
		return nil
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("cannot read the CA file (GUARDIAN_CA_FILE): %w", err)
	}
	s.roots = x509.NewCertPool()
	if !s.roots.AppendCertsFromPEM(content) {
		return fmt.Errorf("the CA file %s (GUARDIAN_CA_FILE) has no certificate in PEM form", path)
	}
	return nil
}

func (s *settings) validate() error {
	switch {
	case s.project == "":
		return errors.New("no project: set GUARDIAN_PROJECT or the option Project")
	case s.maxAge < 0 || s.slowAfter < 0:
		return errors.New("the options MaxAge and SlowAfter must not be negative")
	case len(s.labels) > maxReportItems || len(s.consumers) > maxReportItems:
		return fmt.Errorf("an instance has at most %d labels and %[1]d consumers", maxReportItems)
	case len(s.keys) > maxSelectors || len(s.prefixes) > maxSelectors:
		return fmt.Errorf("an instance has at most %d keys and %[1]d prefixes", maxSelectors)
	}
	for name, value := range s.labels {
		if !labelName.MatchString(name) {
			return fmt.Errorf("the label name %q must match %s", name, labelName)
		}
		if !labelValue.MatchString(value) {
			return fmt.Errorf("the label %q must have 1 to 128 printable ASCII characters", name)
		}
	}
	return nil
}

func (s *settings) selects(key string) bool {
	return len(s.keys)+len(s.prefixes) == 0 || slices.Contains(s.keys, key) ||
		slices.ContainsFunc(s.prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

func (s *settings) origin() string {
	if s.offlineFile != "" {
		return s.offlineFile + " (" + offlineVariable + ")"
	}
	return "environment " + s.environment + " of project " + s.project
}

func (s *settings) log() *slog.Logger { return cmp.Or(s.logger, slog.Default()) }

func sortedSet(items []string) []string {
	slices.Sort(items)
	return slices.Compact(items)
}
