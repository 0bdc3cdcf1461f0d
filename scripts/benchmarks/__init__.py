"""The benchmarks of `scripts/bench`.

A benchmark is a module that `scripts/bench` lists by name. Its docstring is its help. It has the functions
`add_options(parser)` and `measure(harness, options)`. The modules `harness`, `generator`, `measures`, `options`,
`launches` and `peers` are what benchmarks share.
"""
