// Development without a server, from the export of one environment. See docs/import-export.md for the format.

package guardian

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
)

const (
	offlineVariable  = "GUARDIAN_OFFLINE_FILE"
	exportFormat     = 1
	ciphertextPrefix = "guardian:secret:v1:"
)

type export struct {
	header  *exportHeader
	configs configSet
	hasEnd  bool
}

type exportHeader struct {
	Format      int
	Environment string
	Own         bool
	Revision    uint64
}

func (c *Client) startOffline() error {
	file, err := readExport(c.settings.offlineFile)
	if err != nil {
		return fmt.Errorf("cannot use %s: %w", c.settings.origin(), err)
	}
	s := &state{revision: file.header.Revision, stable: configSet{}, errors: map[string]string{}, source: SourceFile}
	for key, exported := range file.configs {
		switch {
		case !c.settings.selects(key):
		case exported.Content.hasCiphertext():
			s.errors[key] = "it has ciphertext in " + c.settings.origin() + ": export with --reveal, or edit the value"
		default:
			s.stable[key] = exported
		}
	}
	c.settings.log().Warn("guardian: "+offlineVariable+" is set; using this file and no server", "path", c.settings.offlineFile)
	c.update(func() { c.submitLocked(s) })
	return nil
}

// readExport never quotes the file in an error, because it may have secret values.
func readExport(path string) (*export, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	file := &export{configs: configSet{}}
	for i, line := range bytes.Split(bytes.TrimPrefix(content, []byte("\uFEFF")), []byte("\n")) {
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		if err := file.addLine(line); err != nil {
			return nil, fmt.Errorf("the file is damaged at line %d: %w", i+1, err)
		}
		if file.header.Environment == "" || file.header.Own {
			return nil, errors.New("the SDK needs the export of one environment, without --all and --own")
		}
	}
	if file.header == nil {
		return nil, errors.New("the file is damaged at line 1: it is empty")
	}
	if !file.hasEnd {
		return nil, errors.New(`the file is incomplete: it has no "end" line`)
	}
	return file, nil
}

func (e *export) addLine(text []byte) error {
	var line struct {
		Export *exportHeader
		Config *config
		End    json.RawMessage
	}
	switch err := json.Unmarshal(text, &line); {
	case err != nil:
		return errors.New("it is no JSON object of an export")
	case e.header == nil && line.Export == nil:
		return errors.New("the header is missing")
	case e.header == nil && line.Export.Format != exportFormat:
		return errors.New("the format is unknown")
	case e.header == nil:
		e.header = line.Export
	case line.Export != nil:
		return errors.New("it is a second header")
	case line.End != nil:
		e.hasEnd = true
	case line.Config == nil: // another kind of line
	case !line.Config.valid():
		return errors.New("a config needs a key and a content")
	case e.configs[line.Config.Key] != nil:
		return errors.New("an earlier line has the same key")
	default:
		e.configs[line.Config.Key] = line.Config
	}
	return nil
}

func (d document) hasCiphertext() bool {
	for tokens := d.decoder(); ; {
		token, err := tokens.Token()
		if err != nil {
			return false
		}
		if text, ok := token.(string); ok && strings.HasPrefix(text, ciphertextPrefix) {
			return true
		}
	}
}
