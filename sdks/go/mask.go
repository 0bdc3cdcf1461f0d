// Makes the messages of an application fit for reports and logs. The mask prevents accidents with secret values; it
// cannot stop an application that wants to reveal one.

package guardian

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"unicode"
)

const (
	maskedVersions = 16
	// fragmentBytes is the length from which a part of a secret is masked, because programs shorten what they quote.
	fragmentBytes    = 6
	maxReasonBytes   = 500
	reasonStartBytes = 140
)

var pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1")

type mask struct {
	// versions has the recent versions of each key, the newest first. It is nil until there is a secret.
	versions atomic.Pointer[map[string][]maskedVersion]
}

type maskedVersion struct {
	config  *config // nil for an old version that the application never had, and so cannot quote
	secrets []string
}

func hasSecrets(c *config) bool { return c != nil && len(c.Secrets) > 0 }

func indexOfVersion(versions []maskedVersion, c *config) int {
	return slices.IndexFunc(versions, func(version maskedVersion) bool { return c.equal(version.config) })
}

// learn remembers the configs that the application may get, and parses only new ones with secret values. Only the
// worker calls it.
func (m *mask) learn(s *state, accepted configSet, isUsed func(key string) bool) {
	var configs []*config
	for _, offer := range s.candidates {
		configs = slices.AppendSeq(configs, maps.Values(offer.changes))
	}
	configs = slices.AppendSeq(slices.AppendSeq(configs, maps.Values(s.stable)), maps.Values(accepted))
	var old map[string][]maskedVersion
	if known := m.versions.Load(); known != nil {
		old = *known
	} else if !slices.ContainsFunc(configs, hasSecrets) {
		return
	}

	versions := make(map[string][]maskedVersion, len(old))
	for _, c := range configs {
		if c == nil || indexOfVersion(versions[c.Key], c) >= 0 {
			continue
		}
		version := maskedVersion{config: c}
		if at := indexOfVersion(old[c.Key], c); at >= 0 {
			version.secrets = old[c.Key][at].secrets
		} else {
			version.secrets = c.secretTexts()
		}
		versions[c.Key] = append(versions[c.Key], version)
	}

	for key, history := range old {
		exists := versions[key] != nil
		for _, version := range history {
			if version.config != nil && indexOfVersion(versions[key], version.config) >= 0 {
				continue
			}
			if version.config != nil && !isUsed(key) {
				version.config = nil
			}
			if len(versions[key]) < maskedVersions && (version.secrets != nil || version.config != nil && exists) {
				versions[key] = append(versions[key], version)
			}
		}
	}
	m.versions.Store(&versions)
}

// apply replaces secret values and their parts by "***".
func (m *mask) apply(text string) string {
	versions := m.versions.Load()
	if versions == nil {
		return text
	}
	secrets := secretForms(*versions)
	fragments := sharedFragments(text, secrets)
	// A writer could otherwise put guesses into a config, and learn a secret from what is masked.
	fragments.dropPublic(*versions)

	hidden := make([]int, len(text)) // the length of the secret that begins at each byte
	for _, places := range fragments {
		for _, at := range places {
			hidden[at] = fragmentBytes
		}
	}
	for _, secret := range secrets {
		for at := range len(text) {
			if strings.HasPrefix(text[at:], secret) {
				hidden[at] = max(hidden[at], len(secret))
			}
		}
	}

	var masked strings.Builder
	end := -1
	for at, length := range hidden {
		if length > 0 {
			if at > end {
				masked.WriteString("***")
			}
			end = max(end, at+length)
		} else if at >= end {
			masked.WriteByte(text[at])
		}
	}
	return masked.String()
}

func secretForms(versions map[string][]maskedVersion) (forms []string) {
	for _, history := range versions {
		for _, version := range history {
			for _, secret := range version.secrets {
				forms = append(forms, encodings(secret)...)
			}
		}
	}
	return sortedSet(forms)
}

// A fragmentSet has the places of fragments in a text.
type fragmentSet map[string][]int

func sharedFragments(text string, secrets []string) fragmentSet {
	all, shared := fragmentSet{}, fragmentSet{}
	for at := range len(text) - fragmentBytes + 1 {
		fragment := text[at : at+fragmentBytes]
		all[fragment] = append(all[fragment], at)
	}
	for _, secret := range secrets {
		for at := range len(secret) - fragmentBytes + 1 {
			if fragment := secret[at : at+fragmentBytes]; all[fragment] != nil {
				shared[fragment] = all[fragment]
			}
		}
	}
	return shared
}

func (f fragmentSet) dropPublic(versions map[string][]maskedVersion) {
	drop := func(text string, isSecret bool) {
		for at := 0; !isSecret && at+fragmentBytes <= len(text); at++ {
			delete(f, text[at:at+fragmentBytes])
		}
	}
	for key, history := range versions {
		drop(key, false)
		for _, version := range history {
			if version.config != nil && f.mayOccurIn(version.config.Content) {
				version.config.visitTexts(drop)
			}
		}
	}
}

// mayOccurIn spares most documents the parser. Only an escape can hide a fragment from a plain search.
func (f fragmentSet) mayOccurIn(d document) bool {
	for fragment := range f {
		if strings.Contains(string(d), `\`) || strings.Contains(string(d), fragment) {
			return true
		}
	}
	return false
}

func (c *config) secretTexts() (texts []string) {
	if hasSecrets(c) {
		c.visitTexts(func(text string, isSecret bool) {
			if isSecret {
				texts = append(texts, text)
			}
		})
	}
	return texts
}

// visitTexts parses the document, and calls visit for each name and each scalar.
func (c *config) visitTexts(visit func(text string, isSecret bool)) {
	var walk func(value any, pointer string, isSecret bool)
	walk = func(value any, pointer string, isSecret bool) {
		isSecret = isSecret || slices.Contains(c.Secrets, pointer)
		switch value := value.(type) {
		case map[string]any:
			for name, field := range value {
				visit(name, isSecret)
				walk(field, pointer+"/"+pointerEscaper.Replace(name), isSecret)
			}
		case []any:
			for i, item := range value {
				walk(item, pointer+"/"+strconv.Itoa(i), isSecret)
			}
		default:
			visit(fmt.Sprint(value), isSecret)
		}
	}

	var root any
	_ = c.Content.decoder().Decode(&root) // a document is valid JSON
	walk(root, "", false)
}

// encodings returns the usual ways to write a value.
func encodings(value string) []string {
	query := url.QueryEscape(value)
	forms := []string{
		value, strings.TrimSpace(value), hex.EncodeToString([]byte(value)),
		query, strings.ReplaceAll(query, "+", "%20"), url.PathEscape(value), url.User(value).String(),
	}
	inJSON, _ := json.Marshal(value) // it cannot fail for a string
	for _, quoted := range []string{string(inJSON), strconv.Quote(value), strconv.QuoteToASCII(value)} {
		forms = append(forms, quoted[1:len(quoted)-1])
	}
	// Within a longer text, such as user:password, the value begins at any of three offsets.
	for skipped := range min(3, len(value)) {
		rest := []byte(value[skipped:])
		for _, encoding := range []*base64.Encoding{base64.StdEncoding, base64.URLEncoding} {
			forms = append(forms, encoding.EncodeToString(rest), encoding.EncodeToString(rest[:len(rest)/3*3]))
		}
	}
	return forms
}

// oneLine returns a reason in the form that a report allows. A long one loses its middle.
func oneLine(reason string) string {
	const omission = " ... "
	line := strings.Join(strings.FieldsFunc(reason, unicode.IsControl), " ")
	if len(line) > maxReasonBytes {
		line = line[:reasonStartBytes] + omission + line[len(line)-(maxReasonBytes-reasonStartBytes-len(omission)):]
	}
	return cmp.Or(strings.TrimSpace(strings.ToValidUTF8(line, "")), "no reason was given")
}
