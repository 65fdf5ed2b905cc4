"""The file that records a run."""

import json
from pathlib import Path

from ..experiment import Json
from .experiment import ENDPOINTS


def write_series(path: Path, result: dict[str, Json]) -> None:
    """Writes one line for each list of counts, so that a new measurement changes few lines."""
    members = []
    for name, value in result.items():
        if name in ENDPOINTS:
            lists = [f'    "{kind}": {json.dumps(counts, separators=(",", ":"))}' for kind, counts in value.items()]
            members.append(f'  "{name}": {{\n' + ",\n".join(lists) + "\n  }")
        else:
            members.append(f'  "{name}": {json.dumps(value)}')

    path.write_text("{\n" + ",\n".join(members) + "\n}\n")
