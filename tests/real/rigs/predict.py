"""Runs the scenarios of experiments in Partita, and records their figures in `predictions.json`."""

import json
import subprocess

from .experiment import Experiment, Json, read_results, write_results

PREDICTIONS = "predictions.json"
SEEDS = 21


def predict(chosen: list[Experiment], partita: str) -> None:
    for experiment in chosen:
        reports = [report(experiment, partita, seed) for seed in range(SEEDS)]
        figures = {name: [value(it, name) for it in reports] for name in experiment.figures}
        write_results(PREDICTIONS, {**read_results(PREDICTIONS), experiment.name: {"figures": figures}})


def report(experiment: Experiment, partita: str, seed: int) -> Json:
    changes = [f"--set={place}={json.dumps(value)}" for place, value in experiment.changes.items()]
    words = [partita, "run", str(experiment.path), *changes, "--seed", str(seed), "--format", "json"]
    run = subprocess.run(words, text=True, capture_output=True, check=False)
    if not run.stdout or run.returncode == 2:
        raise SystemExit(f"error: {experiment.name}: {run.stderr}{run.stdout}")
    return json.loads(run.stdout)


def value(run: Json, description: str) -> float | None:
    if description == "doubled":
        return int(next(it["observed"] for it in run["checks"] if it["name"] == description).split()[0])

    name, _, subject = description.partition(" of ")
    named = (it for it in run["figures"] if it["name"] == name and it["phase"] == "always")
    found = next(it["value"] for it in named if (it.get("client") or it.get("service") or "") == subject)
    if found == "never":
        return None
    ((unit, number),) = found.items()
    return round(number / 1e9 if unit == "ns" else number, 4)
