"""Measures series of tests/real/channels.json, and records their figures there."""

import argparse
import json
import sys
from importlib.metadata import version

from ...experiment import FOLDER, matching, write_lines
from ...lab import handle_interruptions, interrupt_once
from ...measure import run_together

SERIES = FOLDER / "channels.json"
RUNS = 3


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/real/run channels", description=__doc__)
    parser.add_argument("names", nargs="*", default=["*"], help="series, or patterns such as 'cut*'; by default all")
    parser.add_argument("--jobs", type=int, choices=range(1, 7), default=1, metavar="N", help="series at once; by default 1")
    arguments = parser.parse_intermixed_args()

    all_series = json.loads(SERIES.read_text())
    names = matching(parser, all_series, arguments.names)

    handle_interruptions(interrupt_once)
    for first in range(0, len(names), arguments.jobs):
        batch = names[first : first + arguments.jobs]
        trials = [["rigs.calls.channels.trial", json.dumps(all_series[name]["settings"])] for name in batch for _ in range(RUNS)]
        results = iter(run_together(trials))

        for name in batch:
            series = all_series[name]
            runs = [next(results) for _ in range(RUNS)]
            series["library"] = f"grpcio {version('grpcio')}"
            series["late_start_p99"] = max(run.pop("late_start_p99") for run in runs)
            series["figures"] = {figure: [run[figure] for run in runs] for figure in runs[0]}
            print(name, json.dumps(series["figures"]), flush=True)
        write_lines(SERIES, all_series)


try:
    main()
except KeyboardInterrupt:
    sys.exit(130)
