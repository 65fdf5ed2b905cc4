"""Runs experiments against the real programs, and records their figures in `measurements.json`."""

import json
import subprocess
import sys
from collections import defaultdict
from collections.abc import Callable

from .experiment import FOLDER, Experiment, Json, read_results, seconds, write_results

MEASUREMENTS = "measurements.json"

# The shared memory of a run and the names of its namespaces disappear with it, even if it or its PostgreSQL is killed.
PRIVATE_MOUNTS = 'mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns && mount -t tmpfs tmpfs /dev/shm && exec "$@"'
ISOLATED = ["unshare", "--mount", "--ipc", "sh", "-c", PRIVATE_MOUNTS, "sh"]


def measure(chosen: list[Experiment], jobs: int) -> None:
    """Records each experiment as soon as all its runs are done. Runs of similar length go together, `jobs` at a time."""
    by_length = sorted(chosen, key=lambda it: seconds(it.scenario()["duration"]))
    pending = [(experiment, run) for experiment in by_length for run in range(experiment.runs)]
    done: dict[str, list[Json]] = defaultdict(list)
    for first in range(0, len(pending), jobs):
        batch = pending[first : first + jobs]
        results = run_together([trial_arguments(experiment, run) for experiment, run in batch])
        for (experiment, _), result in zip(batch, results, strict=True):
            print(experiment.name, json.dumps(result["figures"]), flush=True)
            done[experiment.name].append(result)
            if len(done[experiment.name]) == experiment.runs:
                entry = summary(experiment, done[experiment.name], jobs)
                write_results(MEASUREMENTS, {**read_results(MEASUREMENTS), experiment.name: entry})


def trial_arguments(experiment: Experiment, run: int) -> list[str]:
    is_kept = run == 0 and experiment.real.get("keeps_history")
    history = [str(FOLDER / "histories" / f"{experiment.name}.json")] if is_kept else []
    return ["rigs.trial", experiment.name, *history]


def run_together(batch: list[list[str]]) -> list[Json]:
    """Runs modules with their arguments, each in a process that calls `take_turn`, and returns their results."""
    trials: list[subprocess.Popen[str]] = []
    try:
        for arguments in batch:
            words = [*ISOLATED, sys.executable, "-m", *arguments]
            trials.append(subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        for trial in trials:
            next_line(trial)
        for trial in trials:
            print(file=trial.stdin, flush=True)
        return [json.loads(next_line(trial)) for trial in trials]
    finally:
        for trial in trials:
            trial.terminate()
        for trial in trials:
            trial.wait()


def take_turn(run: Callable[[], Json]) -> None:
    """Waits until all trials of the batch are ready, prints the result of `run`, and waits until all have finished."""
    print("ready", flush=True)
    if sys.stdin.readline():
        print(json.dumps(run()), flush=True)
        sys.stdin.readline()


def next_line(trial: subprocess.Popen[str]) -> str:
    line = trial.stdout.readline() if trial.stdout else ""
    if not line:
        raise SystemExit(f"error: a run has failed: {trial.args}")
    return line


def summary(experiment: Experiment, runs: list[Json], jobs: int) -> Json:
    def rounded(value: float | None) -> float | None:
        return None if value is None else round(value, 4)

    return {
        "figures": {name: [rounded(run["figures"][name]) for run in runs] for name in experiment.figures},
        "version": runs[0]["version"],
        "jobs": jobs,
        # How late the load generator was shows whether the machine was quiet.
        "late_start_p99": rounded(max(run["late_start_p99"] for run in runs)),
    }
