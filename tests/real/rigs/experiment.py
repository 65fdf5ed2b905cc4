"""An experiment: a template with some changes, the configuration of the real program, and the figures to compare."""

import argparse
import fnmatch
import json
import re
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Json = Any

FOLDER = Path(__file__).resolve().parent.parent
TEMPLATES = FOLDER.parent.parent / "scenarios" / "products"

SECONDS = {"us": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0}


@dataclass(frozen=True)
class Experiment:
    name: str
    template: str
    # Values by the name of a parameter or by a pointer, as for `partita run --set`.
    changes: dict[str, Json]
    # The settings of the real program. They are written by hand, so an experiment also tests their translation.
    real: dict[str, Json]
    # The first figure decides whether the experiment matches. A figure is a name, or a name and a subject: `availability of reader`.
    figures: list[str]
    runs: int
    is_blind: bool

    @property
    def path(self) -> Path:
        return TEMPLATES / f"{self.template}.json"

    def scenario(self) -> Json:
        """Returns the template with the changes and with the values of its parameters."""
        file = json.loads(self.path.read_text())
        for place, value in self.changes.items():
            *parents, last = place.split("/")[1:] if place.startswith("/") else ("parameters", place)
            parent = file
            for step in parents:
                parent = parent[int(step) if isinstance(parent, list) else step]
            parent[int(last) if isinstance(parent, list) else last] = value
        return substitute(file, file["parameters"])


def substitute(value: Json, parameters: dict[str, Json]) -> Json:
    if isinstance(value, dict):
        return {name: substitute(member, parameters) for name, member in value.items()}
    if isinstance(value, list):
        return [substitute(item, parameters) for item in value]
    if isinstance(value, str) and re.fullmatch(r"\$\w+", value):
        return parameters[value[1:]]
    if isinstance(value, str):
        return re.sub(r"\$\{(\w+)\}", lambda found: str(parameters[found[1]]), value)
    return value


def seconds(duration: str) -> float:
    found = re.fullmatch(r"([\d.]+)(us|ms|s|m)", duration)
    if not found:
        raise ValueError(f"the rigs cannot read the duration {duration!r}")
    return float(found[1]) * SECONDS[found[2]]


def share(percent: str) -> float:
    return float(percent.removesuffix("%")) / 100


def experiments() -> list[Experiment]:
    return [
        Experiment(
            name=name,
            template=entry["template"],
            changes=entry.get("set", {}),
            real=entry.get("real", {}),
            figures=entry["figures"],
            runs=entry.get("runs", 3),
            is_blind=entry.get("blind", False),
        )
        for name, entry in json.loads((FOLDER / "experiments.json").read_text()).items()
    ]


def read_results(name: str) -> dict[str, Json]:
    path = FOLDER / name
    return json.loads(path.read_text()) if path.exists() else {}


def write_results(name: str, results: dict[str, Json]) -> None:
    """Writes one line for each experiment, in the order of `experiments.json`."""
    names = [experiment.name for experiment in experiments() if experiment.name in results]
    write_lines(FOLDER / name, {key: results[key] for key in names})


def write_lines(path: Path, members: dict[str, Json]) -> None:
    """Writes a JSON object with one line for each member."""
    lines = [f"  {json.dumps(key)}: {json.dumps(value)}" for key, value in members.items()]
    path.write_text("{\n" + ",\n".join(lines) + "\n}\n")


def matching(parser: argparse.ArgumentParser, names: Collection[str], patterns: list[str]) -> list[str]:
    """Returns the names that match any pattern. A pattern that matches none is an error of the command line."""
    for pattern in patterns:
        if not fnmatch.filter(names, pattern):
            parser.error(f"{pattern!r} matches none of: {', '.join(names)}")
    return [name for name in names if any(fnmatch.fnmatch(name, pattern) for pattern in patterns)]
