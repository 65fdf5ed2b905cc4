"""The command line of the rigs."""

import argparse
import fnmatch
import os
import sys

from .experiment import FOLDER, experiments
from .lab import handle_interruptions, interrupt_once
from .measure import measure
from .predict import predict
from .table import table


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/real/run", description="Compares the templates with the real programs.")
    commands = "measure: run the real programs; predict: run the program in $PARTITA; table: print both side by side"
    parser.add_argument("command", choices=["measure", "predict", "table"], help=commands)
    parser.add_argument("names", nargs="*", default=["*"], help="experiments, or patterns such as 'redis-*'; by default all")
    parser.add_argument("--jobs", type=int, choices=range(1, 17), default=1, metavar="N", help="real runs at once; by default 1")
    arguments = parser.parse_intermixed_args()
    for pattern in arguments.names:
        if not any(fnmatch.fnmatch(it.name, pattern) for it in experiments()):
            parser.error(f"no experiment in tests/real/experiments.json matches {pattern!r}")
    chosen = [it for it in experiments() if any(fnmatch.fnmatch(it.name, pattern) for pattern in arguments.names)]
    handle_interruptions(interrupt_once)
    if arguments.command == "measure":
        measure(chosen, arguments.jobs)
    elif arguments.command == "predict":
        predict(chosen, os.environ.get("PARTITA", str(FOLDER.parent.parent / "target" / "ci" / "partita")))
    print(table(chosen))


try:
    main()
except KeyboardInterrupt:
    sys.exit(130)
