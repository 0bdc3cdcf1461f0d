"""What the cases of the drill run on: a server, pods and callers."""
