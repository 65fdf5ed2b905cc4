"""The processor time of hunts of real processes, for two builds side by side. It needs examples/processes/install.

    python3 benches/hunts.py OLD_PARTITA NEW_PARTITA [WORD]

makes each measurement whose name contains WORD with both builds at once, so that both meet the same load on the computer.
"""

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

EXAMPLES = Path(__file__).parent.parent / "examples/processes"

Report = dict[str, Any]
Figure = Callable[[Report, float], str]


def setting(service: str, name: str, value: str) -> list[str]:
    return ["--set", f'/services/{service}/process/settings/{name}="{value}"']


def time_to_shrink(report: Report, seconds: float) -> str:
    shrunk = report["failure"]["shrunk"]
    return f"{seconds:.1f} s for {report['failure']['check']}, to {shrunk['faults']} faults and {shrunk['operations']} operations"


def rates(report: Report, seconds: float) -> str:
    sites = report.get("crash_sites", [])
    counts = {
        "faults": report["exposure"]["faults"],
        "restarts": report["exposure"]["restarts"],
        "faults at sites": sum(site["faults"] for site in sites),
    }
    each_minute = ", ".join(f"{count * 60 / seconds:.0f} {name}" for name, count in counts.items())
    return f"{report['verdict']} in {report['runs']} seeds and {seconds:.1f} s; in a minute {each_minute}"


MEASUREMENTS: dict[str, tuple[list[str], Figure]] = {
    "bug-fsync": (["fsync.json", *setting("store", "APPENDFSYNC", "everysec")], time_to_shrink),
    "bug-etcd": (["etcd.json", *setting("etcd", "READS", "serializable")], time_to_shrink),
    "bug-sentinel": (["sentinel.json"], time_to_shrink),
    "bug-shop": (["shop.json", *setting("app", "LOCK", "no")], time_to_shrink),
    "rate-fsync": (["fsync.json"], rates),
    "rate-etcd": (["etcd.json", "--time", "100s"], rates),
}


def hunt(program: str, arguments: list[str]) -> tuple[Report, float]:
    """Returns the report of a hunt on one core, and the processor time of all its processes."""
    options = ["--set", "/faults=[]", "--programs", "programs", "--jobs", "1", "--format", "json"]
    with tempfile.TemporaryFile() as output:
        command = [os.path.abspath(program), "hunt", *arguments, *options]
        process = subprocess.Popen(command, cwd=EXAMPLES, stdout=output, stderr=subprocess.DEVNULL)
        usage = os.wait4(process.pid, 0)[2]
        output.seek(0)
        return json.load(output), usage.ru_utime + usage.ru_stime


def main(programs: list[str], word: str) -> None:
    for name, (arguments, figure) in MEASUREMENTS.items():
        if word in name:
            with ThreadPoolExecutor() as pool:
                results = list(pool.map(hunt, programs, [arguments] * len(programs)))
            for program, (report, seconds) in zip(programs, results, strict=True):
                print(f"{name}, {program}: {figure(report, seconds)}", flush=True)


if __name__ == "__main__":
    main(sys.argv[1:3], "".join(sys.argv[3:]))
