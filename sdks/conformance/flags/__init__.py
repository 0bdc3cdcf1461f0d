"""Random flags, and the comparison of a provider with the server."""
