"""Runs experiments of tests/real/shop/experiments.json against a real shop, and records a series for each."""

import argparse
import json
import sys
from pathlib import Path

from ..experiment import Json, matching
from ..lab import handle_interruptions, interrupt_once
from ..measure import run_together
from .experiment import ENDPOINTS, SHOP, entries, parse
from .series import write_series


def summary(result: Json) -> str:
    failures = ", ".join(f"{name} {sum(result[name]['failed'])} of {sum(result[name]['sent'])}" for name in ENDPOINTS)
    lateness = result["lateness"]["p99"] * 1000
    return f"failed: {failures}; payments without an order: {result['payments_without_order']}; p99 of lateness: {lateness:.1f} ms"


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/real/run shop", description=__doc__)
    parser.add_argument("names", nargs="*", default=["*"], help="experiments, or patterns such as 'pay-*'; by default all")
    parser.add_argument("--jobs", type=int, choices=range(1, 17), default=1, metavar="N", help="runs at once; by default 1")
    parser.add_argument("--out", type=Path, default=SHOP / "series", help="a folder, absolute or relative to tests/real")
    arguments = parser.parse_intermixed_args()

    all_entries = entries()
    durations = {}
    for name in matching(parser, all_entries, arguments.names):
        try:
            durations[name] = parse(all_entries[name]).duration
        except (TypeError, ValueError) as error:
            parser.error(f"{name}: {error}")
    arguments.out.mkdir(parents=True, exist_ok=True)

    # A batch lasts as long as its longest run, so runs of similar length go together.
    names = sorted(durations, key=durations.__getitem__)
    handle_interruptions(interrupt_once)
    for first in range(0, len(names), arguments.jobs):
        batch = names[first : first + arguments.jobs]
        results = run_together([["rigs.shop.trial", json.dumps(all_entries[name])] for name in batch])
        for name, result in zip(batch, results, strict=True):
            write_series(arguments.out / f"{name}.json", result)
            print(name, summary(result), flush=True)


try:
    main()
except KeyboardInterrupt:
    sys.exit(130)
