// Defaults for configs that do not exist.

package guardian

import "context"

// BindOr is like [Bind], but the value is defaultValue while the config does not exist. Its creation and its deletion
// are ordinary changes, with callbacks. The default itself is not validated.
//
// A config that is invalid, has unreadable secret values or is outside the selection is still an error.
func BindOr[T any](c *Client, key string, defaultValue T) (*Value[T], error) {
	return bindValue[T](c, key, &defaultValue)
}

// AtStartOr is like [AtStart], with a default as for [BindOr].
func AtStartOr[T any](c *Client, key string, defaultValue T) (T, error) {
	return readAtStart[T](c, key, &defaultValue)
}

func (b binding) parseOrDefault(source *config, s *Snapshot) (boundValue, error) {
	if source == nil && b.defaultValue != nil && s.lacks(b.key) {
		return b.boundDefault(), nil
	}
	return b.parseConfig(context.Background(), source)
}

func (b binding) boundDefault() boundValue {
	return boundValue{value: b.defaultValue, source: noDocument}
}

func (c *Client) logDefault(key string) {
	c.settings.log().Info("guardian: a config is missing or hidden from the credential; using its default", "key", key)
}
