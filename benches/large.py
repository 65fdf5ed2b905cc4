"""What commands cost with default flags, for one or more builds side by side. It needs Linux.

    python3 benches/large.py PROGRAM... [--only WORD] [--turns N]

prints the median processor time and the peak resident memory of each command. The programs take turns, so that a machine that changes
its speed treats them alike. If `simpy` is installed, it takes a turn with the three queues.
"""

import argparse
import importlib.util
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
SHOP = str(HERE / "shop.json")
TANDEM = str(HERE / "calls" / "tandem.json")
SERVICES, DESIGN, RAFT, SIBLINGS, TINY = (
    str(HERE / "commands" / f"{name}.json") for name in ("services", "design", "raft", "siblings", "tiny")
)
SHORT_SERVICES = [SERVICES, "--set", '/duration="15s"']

QUEUES = "200,000 requests through three queues"
COMMANDS = {
    "a run of the shop for 1 minute": ["run", SHOP, "--set", '/duration="1m"'],
    "a sweep of the shop, 16 seeds of 2 s": ["sweep", SHOP, "--set", '/duration="2s"', "--seeds", "0..16"],
    "an outage of 1,000 replicas behind 1,000": ["run", str(HERE / "fleet-down.json"), "--no-why"],
    QUEUES: ["run", TANDEM],
    "2 million requests through three queues": ["run", TANDEM, "--set", '/duration="20000s"'],
    "150,000 requests through six services": ["run", SERVICES],
    "15 s of six services": ["run", *SHORT_SERVICES],
    "15 s of six services, with a page": ["run", *SHORT_SERVICES, "--report", "page.html"],
    "a review": ["weaknesses", DESIGN, "--jobs", "1"],
    "a repair": ["weaknesses", DESIGN, "--repair", "repaired.json", "--jobs", "1"],
    "the remedies of a lost cache": ["why", "outages/lost-cache", "--jobs", "1"],
    "a hunt of Raft": ["hunt", RAFT, "--seeds", "0..200", "--jobs", "1"],
    "siblings": ["run", SIBLINGS],
    "a sweep of 20,000 tiny seeds": ["sweep", TINY, "--seeds", "0..20000", "--jobs", "1"],
}


def measure(command: list[str]) -> tuple[float, float]:
    """Returns the seconds and the megabytes of a command, which has to reach a verdict."""
    with (
        tempfile.TemporaryDirectory() as folder,
        subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process,
    ):
        _, status, usage = os.wait4(process.pid, 0)
    if os.waitstatus_to_exitcode(status) not in (0, 1):
        sys.exit(f"no verdict: {' '.join(command)}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6


def print_rows(what: str, commands: dict[str, list[str]], turns: int) -> None:
    samples = [{name: measure(command) for name, command in commands.items()} for _ in range(turns)]
    for name in commands:
        seconds = statistics.median(turn[name][0] for turn in samples)
        megabytes = max(turn[name][1] for turn in samples)
        print(f"| {what} | {name} | {seconds:.2f} s | {megabytes:.0f} MB |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+", metavar="PROGRAM")
    parser.add_argument("--only", default="", metavar="WORD")
    parser.add_argument("--turns", type=int, default=3, metavar="N")
    arguments = parser.parse_args()

    print("| what | program | processor time | memory |\n|---|---|---|---|")
    for what, words in COMMANDS.items():
        commands = {program: [str(Path(program).resolve()), *words] for program in arguments.programs}
        if what == QUEUES and importlib.util.find_spec("simpy"):
            commands["SimPy"] = [sys.executable, str(HERE / "costs" / "tandem.py"), "200000"]
        if arguments.only in what:
            print_rows(what, commands, max(arguments.turns, 1))


if __name__ == "__main__":
    main()
