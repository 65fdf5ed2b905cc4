"""The processor time of hunts of real processes, for two builds side by side. It needs examples/processes/install.

    python3 benches/hunts.py OLD_PARTITA NEW_PARTITA [WORD]

makes each measurement whose name contains WORD with both builds at once, so that both meet the same load on the computer.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from pathlib import Path
from typing import Any

EXAMPLES = Path(__file__).parent.parent / "examples/processes"

KILL = "all processes are killed"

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


def hunt(program: str, arguments: list[str], folder: Path = EXAMPLES) -> tuple[Report, float]:
    """Returns the report of a hunt on one core, and the processor time of all its processes."""
    options = ["--set", "/faults=[]", "--programs", "programs", "--jobs", "1", "--format", "json"]
    with tempfile.TemporaryFile() as output:
        command = [os.path.abspath(program), "hunt", *arguments, *options]
        process = subprocess.Popen(command, cwd=folder, stdout=output, stderr=subprocess.DEVNULL)
        usage = os.wait4(process.pid, 0)[2]
        output.seek(0)
        return json.load(output), usage.ru_utime + usage.ru_stime


def prepare_journal(folder: Path) -> None:
    """Puts journal.py in the place of Redis in fsync.json. With the swarm `deep`, a run has the faults of the same seed of a hunt."""
    shutil.copytree(EXAMPLES / "programs", folder / "programs")
    shutil.copytree(EXAMPLES / "programs/leveldb", folder / "programs/journal")
    shutil.copy(Path(__file__).with_name("journal.py"), folder / "programs/journal/run")

    scenario = json.loads((EXAMPLES / "fsync.json").read_text())
    scenario |= {"services": {"store": {"process": {"program": "journal"}}}, "faults": [], "swarm": "deep"}
    (folder / "journal.json").write_text(json.dumps(scenario))


def crashes_inside_writes(program: str) -> str:
    """Counts the crashes in the store's own log, because an old build reports no sites. Only the hunt is timed."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        prepare_journal(folder)
        report, seconds = hunt(program, ["journal.json"], folder)

        before_kills: Counter[str] = Counter()
        for seed in range(report["runs"]):
            options = ["--programs", "programs", "--seed", str(seed), "--out", str(seed)]
            subprocess.run(
                [os.path.abspath(program), "run", "journal.json", *options], cwd=folder, capture_output=True, check=False
            )
            marks = re.findall(f"append begins|repair begins|write ends|{KILL}", (folder / f"{seed}/logs/store-0.log").read_text())
            before_kills.update(before for before, mark in pairwise(["", *marks]) if mark == KILL)

    appends, repairs = before_kills["append begins"], before_kills["repair begins"]
    shares = f"of {before_kills.total()} crashes, {appends} were in an append and {repairs} in a recovery"
    return f"{rates(report, seconds)}, {(appends + repairs) * 60 / seconds:.0f} crashes inside a write; {shares}"


def main(programs: list[str], word: str) -> None:
    for name, (arguments, figure) in MEASUREMENTS.items():
        if word in name:
            with ThreadPoolExecutor() as pool:
                results = list(pool.map(hunt, programs, [arguments] * len(programs)))
            for program, (report, seconds) in zip(programs, results, strict=True):
                print(f"{name}, {program}: {figure(report, seconds)}", flush=True)

    if word in "rate-journal":
        with ThreadPoolExecutor() as pool:
            for program, text in zip(programs, pool.map(crashes_inside_writes, programs), strict=True):
                print(f"rate-journal, {program}: {text}", flush=True)


if __name__ == "__main__":
    main(sys.argv[1:3], "".join(sys.argv[3:]))
