"""The table of docs/internals/validation.md: real and predicted figures side by side."""

import math
import statistics

from .experiment import Experiment, read_results
from .measure import MEASUREMENTS
from .predict import PREDICTIONS

Values = list[float | None]


def unit(figure: str) -> str:
    name = figure.split()[0]
    if name in ("lost_writes", "doubled", "restarts"):
        return "count"
    return {"availability": "share", "stale_share": "share", "recovered_after": "never"}.get(name, "time")


def typical(figure: str, values: Values) -> float:
    """Returns the median, or for `recovered_after` the share of the runs that never recover."""
    if unit(figure) == "never":
        return values.count(None) / len(values)
    return statistics.median(math.inf if value is None else value for value in values)


def is_match(figure: str, real: float, predicted: float) -> bool:
    """`tests/real/mod.rs` has the same tolerances."""
    relative = real / 5 if math.isfinite(real) else 0.0
    is_latency = figure.startswith("answered_latency")
    tolerances = {"share": 0.03, "never": 0.25, "count": relative, "time": relative if is_latency else max(relative, 0.3)}
    return abs(real - predicted) <= tolerances[unit(figure)]


def cell(figure: str, values: Values) -> str:
    def written(value: float) -> str:
        return {"share": f"{value:.1%}", "count": f"{value:.0f}"}.get(unit(figure), f"{value:.3g} s")

    if unit(figure) == "never":
        return f"never in {values.count(None)} of {len(values)}"
    known = [value for value in values if value is not None]
    spread = f" ({written(min(known))} to {written(max(known))})" if written(min(known)) != written(max(known)) else ""
    return written(typical(figure, values)) + spread


def table(chosen: list[Experiment]) -> str:
    measured, predicted = read_results(MEASUREMENTS), read_results(PREDICTIONS)
    lines = ["| experiment | figure | real | predicted | match |", "|---|---|---|---|---|"]
    for experiment in chosen:
        for place, figure in enumerate(experiment.figures):
            real, ours = (results.get(experiment.name, {}).get("figures", {}).get(figure) for results in (measured, predicted))
            verdict = real and ours and ("yes" if is_match(figure, typical(figure, real), typical(figure, ours)) else "**no**")
            name = f"`{experiment.name}`{' (blind)' * experiment.is_blind}" if place == 0 else ""
            cells = [name, f"`{figure}`", *(cell(figure, values) if values else "" for values in (real, ours)), verdict or ""]
            lines.append("| " + " | ".join(cells) + " |")
    return "\n".join(lines)
