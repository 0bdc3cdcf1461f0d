"""The cases of the drill. Each module lists its own in CASES."""
