"""What the cases are written with: drivers, scripted nodes, a real cluster, and checks."""
