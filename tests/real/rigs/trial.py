"""One real run of an experiment, as a process of its own: `python3 -m rigs.trial NAME [HISTORY]`.

It prints a line when its programs are ready, begins when it has read a line, and prints its figures as JSON. It stops its programs
when it has read another line, so that neither starts nor stops disturb the runs beside it.
"""

import sys
import threading
from pathlib import Path

from .experiment import Experiment, Json, experiments, seconds
from .faults import inject
from .figures import Record, figure
from .history import Clock, write_history
from .lab import Lab, handle_interruptions, interrupt_once
from .load import Load, in_background, results
from .measure import take_turn
from .products.catalog import PRODUCTS
from .products.product import Product


def measure(experiment: Experiment, product: Product, history: Path | None) -> Json:
    scenario, clock, crashes = product.scenario, Clock(), []
    threading.excepthook = crashes.append
    load = Load(product, clock)
    faults = [in_background(inject, number, fault, product, clock) for number, fault in enumerate(scenario.get("faults", []))]
    others = [in_background(load.run_client, name) for name in scenario["clients"]] + [in_background(product.operate, clock)]
    healed = max(results(faults + others)[: len(faults)], default=0.0)
    for crash in crashes:
        raise crash.exc_value
    clock.sleep_until(clock.now() + seconds(scenario.get("settle", "1s")))
    own, further = product.finish(load.operations, clock)
    if history:
        write_history(history, load.operations + further)
    record = Record(load.operations, seconds(scenario.get("warm_up", "0s")), load.duration, healed, own)
    return {
        "version": product.version(),
        "late_start_p99": load.lateness(99),
        "figures": {name: figure(record, name) for name in experiment.figures},
    }


def main(name: str, history: str | None = None) -> None:
    handle_interruptions(interrupt_once)
    experiment = next(it for it in experiments() if it.name == name)
    product = PRODUCTS[experiment.template](experiment.scenario(), experiment.real)
    with Lab([*product.nodes, *product.scenario["clients"]]) as product.lab:
        product.set_up()
        take_turn(lambda: measure(experiment, product, Path(history) if history else None))


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except KeyboardInterrupt:
        sys.exit(130)
