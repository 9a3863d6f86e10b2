#!/usr/bin/env python3
"""Compares self-scaling with Chronos-2 on the windows that "selfscale backtest --export DIR" wrote.

Each figure is our pinball loss over that of Chronos-2: the geometric mean over the windows, with a
95 % interval. The interval comes from drawing whole series, with both losses of each window.
Below 1, self-scaling is better.

Chronos-2 is loaded from Hugging Face, and sees one history at a time. Its answers are kept by the
values of the history, so that no window is computed twice.
"""

import argparse
import csv
import functools
import hashlib
import json
import math
import random
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from statistics import fmean

MODEL = "amazon/chronos-2"
OURS = "final"
LEVELS = [0.5, 0.8, 0.9]
# Both as in forecast/backtest, in units of the errors of a window.
RATIO_FLOOR = 0.005  # is added to both sides of a ratio
MAX_LEAP = 1000  # windows that lie further from their history are left out

Quantiles = list[list[float]]  # by step and level


@dataclass
class Window:
    series: str
    season: int
    hour: int  # steps
    history: list[float] = field(default_factory=list)
    actual: list[float] = field(default_factory=list)
    ours: Quantiles = field(default_factory=list)
    theirs: Quantiles = field(default_factory=list)

    @functools.cached_property
    def unit(self) -> float:
        """The unit of the errors, or NaN if the window does not count."""
        level = mean(self.history)
        deviation = mean(abs(v - level) for v in self.history)
        unit = max(0.1 * deviation, 1e-3 * level, difference(self.history, self.season))
        counts = deviation > 1e-12 * level and abs(mean(self.actual) - level) <= MAX_LEAP * unit
        return unit if counts else math.nan

    def has_rhythm(self) -> bool:
        """Whether the last four seasons repeat themselves within less than a season."""
        last = self.history[-4 * self.season :]
        apart = [difference(last, lag) for lag in range(self.season * 3 // 4)]
        return any(apart[lag] < 0.7 * max(apart[lag // 2 : lag]) for lag in range(2, len(apart)))

    def log_ratio(self, level: float, steps: int | None) -> float:
        def loss(forecast: Quantiles) -> float:
            errors = (y - row[LEVELS.index(level)] for y, row in zip(self.actual[:steps], forecast))
            return 2 * mean(max(level * e, (level - 1) * e) for e in errors) + RATIO_FLOOR * self.unit

        return math.log(loss(self.ours) / loss(self.theirs))


def mean(values: Iterable[float]) -> float:
    known = [v for v in values if not math.isnan(v)]
    return fmean(known) if known else math.nan


def difference(values: list[float], lag: int) -> float:
    return mean(abs(a - b) for a, b in zip(values[lag:], values))


def read(folder: Path) -> tuple[list[Window], float]:
    """Returns the windows of an export that count, and our CPU time of a forecast in ms."""
    about = json.loads((folder / "report.json").read_text())
    windows: dict[str, Window] = {}
    with open(folder / "windows.csv", newline="", encoding="utf-8") as file:
        for row in csv.DictReader(file):
            if row["window"] not in windows:
                windows[row["window"]] = Window(f"{folder}/{row['series']}", about["season"], 3600 // about["stepSeconds"])
            w = windows[row["window"]]
            (w.history if row["part"] == "history" else w.actual).append(float(row["value"] or "nan"))
    with open(folder / "quantiles.csv", newline="", encoding="utf-8") as file:
        for row in csv.DictReader(file):
            if row["model"] == OURS:
                windows[row["window"]].ours.append([float(row[f"q{level}"]) for level in LEVELS])
    counted = [w for w in windows.values() if not math.isnan(w.unit)]
    for w in counted:
        if not w.ours:  # a refusal must be no advantage
            last = next(v for v in reversed(w.history) if not math.isnan(v))
            w.ours = [[last] * len(LEVELS)] * len(w.actual)
    return counted, next(m["predictMillisPerSeries"] for m in about["report"]["models"] if m["name"] == OURS)


@functools.cache
def load() -> Callable[[list[float], int], Quantiles]:
    import torch
    from chronos import Chronos2Pipeline

    torch.set_num_threads(1)
    pipeline = Chronos2Pipeline.from_pretrained(MODEL, device_map="cpu")

    def predict(history: list[float], steps: int) -> Quantiles:
        quantiles, _ = pipeline.predict_quantiles([torch.tensor(history)], prediction_length=steps, quantile_levels=LEVELS)
        return [[max(0.0, v) for v in row] for row in quantiles[0][0].tolist()]

    predict([1.0, 2.0], 1)  # the first call reads the weights, and is not timed
    return predict


def ask(w: Window, answers: Path) -> float:
    """Sets the forecast of Chronos-2. Returns its CPU time in ms, or NaN if the answer was kept."""
    question = json.dumps([MODEL, LEVELS, len(w.actual), w.history])
    kept = answers / f"{hashlib.sha256(question.encode()).hexdigest()}.json"
    if kept.exists():
        w.theirs = json.loads(kept.read_text())
        return math.nan
    predict = load()
    began = time.process_time()
    w.theirs = predict(w.history, len(w.actual))
    took = time.process_time() - began
    answers.mkdir(parents=True, exist_ok=True)
    part = kept.with_suffix(".part")
    part.write_text(json.dumps(w.theirs))
    part.replace(kept)
    return 1000 * took


def figure(windows: list[Window], level: float, first_hour: bool) -> str:
    by_series: dict[str, list[float]] = defaultdict(list)
    for w in windows:
        if not math.isnan(v := w.log_ratio(level, w.hour if first_hour else None)):
            by_series[w.series].append(v)
    series = list(by_series.values())
    if not series:
        return "-"

    def ratio(some: list[list[float]]) -> float:
        return math.exp(sum(map(sum, some)) / sum(map(len, some)))

    if len(series) == 1:
        return f"{ratio(series):.3f}"
    dice = random.Random(1)
    drawn = sorted(ratio(dice.choices(series, k=len(series))) for _ in range(2000))
    return f"{ratio(series):.3f} ({drawn[50]:.2f}-{drawn[-51]:.2f})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("exports", metavar="DIR", type=Path, nargs="+")
    parser.add_argument("--answers", type=Path, required=True, help="folder that keeps the answers of Chronos-2")
    args = parser.parse_args()
    try:
        exports = {str(folder): read(folder) for folder in args.exports}
    except (OSError, KeyError, ValueError) as error:
        sys.exit(f"DIR must be a folder that selfscale backtest --export has written, but: {error}")
    groups = {name: windows for name, (windows, _) in exports.items()}
    every = [w for windows in groups.values() for w in windows]
    print(f"{len(every)} windows; each new one takes up to a second", file=sys.stderr)
    theirs = mean(ask(w, args.answers) for w in every)
    groups |= {"all": every, "with a short rhythm": [w for w in every if w.has_rhythm()]}
    print("| windows | number | first hour, 0.8 | first hour, 0.9 | whole horizon, median | whole horizon, 0.9 |\n" + "|---" * 6 + "|")
    for name, windows in groups.items():
        cells = [figure(windows, *of) for of in [(0.8, True), (0.9, True), (0.5, False), (0.9, False)]]
        print(f"| {name} | {len(windows)} | {' | '.join(cells)} |")
    ours = mean(millis for windows, millis in exports.values() for _ in windows)
    beside = "Chronos-2 did not run" if math.isnan(theirs) else f"Chronos-2: {theirs:.0f} ms, {theirs / ours:.0f} times as much"
    print(f"\nCPU of a forecast: {ours:.2f} ms. {beside}.")


if __name__ == "__main__":
    main()
