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
	// versions has the recent configs of each key, the newest first. It is nil until there is a secret.
	versions atomic.Pointer[map[string][]*config]
}

func hasSecrets(c *config) bool { return c != nil && len(c.Secrets) > 0 }

// learn remembers the configs that the application may get. Only the worker calls it.
func (m *mask) learn(s *state, accepted configSet) {
	configs := slices.AppendSeq(slices.Collect(maps.Values(accepted)), maps.Values(s.stable))
	for _, offer := range s.candidates {
		configs = slices.AppendSeq(configs, maps.Values(offer.changes))
	}
	versions := map[string][]*config{}
	if old := m.versions.Load(); old != nil {
		for key, known := range *old {
			if s.stable[key] != nil || slices.ContainsFunc(known, hasSecrets) {
				versions[key] = known
			}
		}
	} else if !slices.ContainsFunc(configs, hasSecrets) {
		return
	}
	for _, c := range configs {
		if c != nil {
			older := slices.DeleteFunc(slices.Clone(versions[c.Key]), c.equal)
			versions[c.Key] = slices.Insert(older[:min(len(older), maskedVersions-1)], 0, c)
		}
	}
	m.versions.Store(&versions)
}

// apply replaces secret values and their parts by "***".
func (m *mask) apply(text string) string {
	known := m.texts()
	if len(known.secret) == 0 {
		return text
	}
	fragments := map[string][]int{}
	for at := range len(text) - fragmentBytes + 1 {
		fragment := text[at : at+fragmentBytes]
		fragments[fragment] = append(fragments[fragment], at)
	}
	// A writer could otherwise put guesses into a config, and learn a secret from what is masked.
	for _, public := range known.public {
		for at := range len(public) - fragmentBytes + 1 {
			delete(fragments, public[at:at+fragmentBytes])
		}
	}
	hidden := make([]int, len(text)) // the length of the secret that begins at each byte
	for _, secret := range sortedSet(known.secret) {
		for at := range len(text) {
			if strings.HasPrefix(text[at:], secret) {
				hidden[at] = max(hidden[at], len(secret))
			}
		}
		for at := range len(secret) - fragmentBytes + 1 {
			fragment := secret[at : at+fragmentBytes]
			for _, place := range fragments[fragment] {
				hidden[place] = max(hidden[place], fragmentBytes)
			}
			delete(fragments, fragment)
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

type knownTexts struct{ secret, public []string }

func (m *mask) texts() (known knownTexts) {
	versions := m.versions.Load()
	if versions == nil {
		return known
	}
	for key, configs := range *versions {
		known.add(key, false)
		for _, c := range configs {
			var root any
			_ = c.Content.decoder().Decode(&root) // a document is valid JSON
			known.collect(root, "", c.Secrets, false)
		}
	}
	return known
}

func (k *knownTexts) collect(value any, pointer string, secrets []string, secret bool) {
	secret = secret || slices.Contains(secrets, pointer)
	switch value := value.(type) {
	case map[string]any:
		for name, field := range value {
			k.add(name, secret)
			k.collect(field, pointer+"/"+pointerEscaper.Replace(name), secrets, secret)
		}
	case []any:
		for i, item := range value {
			k.collect(item, pointer+"/"+strconv.Itoa(i), secrets, secret)
		}
	default:
		k.add(fmt.Sprint(value), secret)
	}
}

func (k *knownTexts) add(text string, secret bool) {
	if secret {
		k.secret = append(k.secret, encodings(text)...)
	} else {
		k.public = append(k.public, text)
	}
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
