"""The kinds of options that several benchmarks have."""
from argparse import ArgumentParser, ArgumentTypeError
from pathlib import Path


def positive(text: str) -> int:
    if int(text) < 1:
        raise ArgumentTypeError("must be a positive number")
    return int(text)


def add_number(parser: ArgumentParser, name: str, default: float, meaning: str) -> None:
    """The type of `default` is the type of the option. An integer must be positive."""
    kind = positive if isinstance(default, int) else float
    parser.add_argument(name, type=kind, default=default, metavar="N", help=f"{meaning}; default: {default}")


def add_program(parser: ArgumentParser, port: int) -> None:
    add_number(parser, "--port", port, "where the search for free ports starts")
    parser.add_argument("binary", nargs="?", type=Path, metavar="BINARY", help="the program, instead of GUARDIAN_BIN")
