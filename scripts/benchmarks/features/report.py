"""Prints each row as soon as it is measured."""
import statistics
from collections.abc import Callable, Sequence
from typing import NamedTuple

from .site import Load, Sample

NAME_WIDTH = 30
WIDTH = 11


class Figure(NamedTuple):
    """`gain` is given the figures of the measured program and of the one before it."""

    title: str
    value: float
    gain: Callable[[float, float], float] | None = None


def saving(now: float, before: float) -> float:
    return before / now


def increase(now: float, before: float) -> float:
    return now / before


def figures_of(sample: Sample) -> list[Figure]:
    if isinstance(sample, Load):
        cost = sample.cost
        return [Figure("reached/s", cost.requests / cost.wall_s, increase),
                Figure("per CPU s", cost.requests / cost.server_s, increase),
                Figure("wrk CPU %", 100 * cost.client_s / cost.wall_s), Figure("clients", sample.connections)]
    return [Figure("wall ms", 1000 * sample.wall_s, saving), Figure("client ms", 1000 * sample.client_s, saving),
            Figure("server ms", 1000 * sample.server_s, saving), Figure("requests", sample.requests)]


def medians(samples: Sequence[Sample]) -> list[Figure]:
    return [turns[0]._replace(value=statistics.median(figure.value for figure in turns))
            for turns in zip(*map(figures_of, samples), strict=True)]


def shown(value: float) -> str:
    return f"{value:.1f}" if value < 10 and value % 1 else f"{value:,.0f}"


class Table:
    def __init__(self, is_comparison: bool) -> None:
        self.is_comparison = is_comparison
        self.titles: list[str] = []

    def add(self, name: str, samples: Sequence[Sequence[Sample]]) -> None:
        """`samples` has the turns of the measured program, and in a comparison those of the one before it."""
        titles: list[str] = []
        cells: list[str] = []
        for now, before in zip(medians(samples[0]), medians(samples[-1]), strict=True):
            titles.append(f"{now.title:>{WIDTH}}")
            cells.append(f"{shown(now.value):>{WIDTH}}")
            if self.is_comparison:
                titles.append(f"{'before':>8}")
                cells.append(f"{shown(before.value):>8}")
                if now.gain:
                    gain = f"{now.gain(now.value, before.value):.2f}" if now.value and before.value else "-"
                    titles.append(f"{'gain':>8}")
                    cells.append(f"{gain:>8}")
        if titles != self.titles:
            self.titles = titles
            print(f"\n{'':<{NAME_WIDTH}}{''.join(titles)}  turns")
        print(f"{name:<{NAME_WIDTH}}{''.join(cells)}{len(samples[0]):>7}")

    def add_failure(self, name: str, error: Exception) -> None:
        print(f"{name:<{NAME_WIDTH}}FAILED: {error}")
