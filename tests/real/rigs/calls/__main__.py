"""Measures series of tests/real/calls.json, and records their figures there."""

import argparse
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from importlib.metadata import version
from typing import Any

from ..experiment import FOLDER, matching, write_lines
from ..lab import command

SERIES = FOLDER / "calls.json"
RUNS = 3
LIBRARIES = {"grpc": "grpcio", "http": "urllib3"}


def run_once(settings: dict[str, Any]) -> dict[str, float]:
    return json.loads(command("unshare", "--net", sys.executable, "-m", "rigs.calls.trial", json.dumps(settings)))


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/real/run calls", description=__doc__)
    parser.add_argument("names", nargs="*", default=["*"], help="series, or patterns such as 'grpc-*'; by default all")
    patterns = parser.parse_args().names

    all_series = json.loads(SERIES.read_text())
    for name in matching(parser, all_series, patterns):
        series = all_series[name]
        with ThreadPoolExecutor(RUNS) as threads:
            runs = list(threads.map(run_once, [series["settings"]] * RUNS))

        library = LIBRARIES[series["settings"]["client"]]
        series["library"] = f"{library} {version(library)}"
        series["figures"] = {figure: [run[figure] for run in runs] for figure in runs[0]}
        print(name, json.dumps(series["figures"]), flush=True)
        write_lines(SERIES, all_series)


try:
    main()
except KeyboardInterrupt:
    sys.exit(130)
