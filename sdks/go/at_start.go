// Values that the application reads only once.

package guardian

// AtStart reads a config that the application cannot change while it runs, such as the size of a pool. It never returns
// a candidate. After a change of the config, the instance is shown as needing a restart.
//
// Parsing, errors and the use of the cache are those of [Bind]. The client also refuses later changes that do not fit,
// because they would fail the next start. Call AtStart once for a key.
func AtStart[T any](c *Client, key string) (T, error) {
	return readAtStart[T](c, key, nil)
}

func readAtStart[T any](c *Client, key string, defaultValue any) (T, error) {
	var zero T
	b := binding{
		key:          key,
		parse:        func(d document) (any, error) { return decode[T](d) },
		setShortcut:  func(any) {},
		defaultValue: defaultValue,
	}
	c.noteStartKey(key)
	parsed, err := c.readStable(b)
	if err != nil {
		return zero, err
	}
	if _, err := c.bind(b); err != nil {
		return zero, err
	}

	c.update(func() {
		if c.usage.atStart[key] == "" {
			c.usage.atStart[key] = parsed.source
		}
		if !c.ledger.state.stable[key].has(parsed.source) {
			c.reports.wanted++
		}
	})
	return *parsed.value.(*T), nil
}

// noteStartKey precedes the read, so that the report of a start that fails on this key names it too.
func (c *Client) noteStartKey(key string) {
	c.update(func() {
		if isKey(key) && !c.usage.startKeys[key] {
			c.usage.startKeys[key] = true
			c.reports.wanted++
		}
	})
}

func (c *Client) readStable(b binding) (boundValue, error) {
	snapshot := c.Snapshot()
	stable := c.acceptedConfig(b.key)
	parsed, err := b.parseOrDefault(stable, snapshot)
	if err == nil {
		return parsed, nil
	}
	if found := c.findFallback(b, stable); found != nil {
		return found.parsed, nil
	}

	if stable == nil {
		err = snapshot.explainAbsence(b.key)
	}
	failure := c.configError(b.key, err)
	c.reportFailedBind(failure)
	return boundValue{}, failure
}
