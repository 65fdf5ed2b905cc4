"""One real run of an experiment, as a process of its own. It takes the entry of `experiments.json` as JSON."""

import json
import sys
import time

from ..experiment import Json
from ..faults import inject
from ..history import Clock, Operation
from ..lab import Lab, handle_interruptions, interrupt_once
from ..load import Load, in_background, results
from ..measure import take_turn
from .experiment import CLIENT, ENDPOINTS, FAULT_START, NODES, REPAIRS, Experiment, arrivals, parse
from .servers import Shop

# The seconds between the end of the last request and the count of the orders.
SETTLE = 1


def run_fault(experiment: Experiment, shop: Shop, clock: Clock) -> float:
    """Returns the time at which the fault was over. After `down`, that is when the programs accept connections again."""
    nodes = NODES[experiment.target]
    start = f"{FAULT_START}s"
    length = f"{experiment.seconds}s"

    if experiment.fault == "hang":
        inject(0, {"pause": {"where": nodes, "at": start, "for": length}}, shop, clock)
    elif experiment.fault == "cut":
        inject(0, {"partition": {"groups": [nodes, "rest"], "at": start, "for": length}}, shop, clock)
    elif experiment.fault == "down":
        inject(0, {"restart": {"where": nodes, "at": start, "after": length}}, shop, clock)
        for node in nodes:
            shop.wait_until_ready(node)
    else:
        for instant, is_on in [(FAULT_START, True), (FAULT_START + experiment.seconds, False)]:
            clock.sleep_until(instant)
            for node in nodes:
                shop.switch(node, experiment.fault, is_on=is_on)
    return clock.now()


def counts(requests: list[Operation], duration: int) -> dict[str, list[int]]:
    """Counts requests by the second in which they were due."""
    sent = [0] * duration
    failed = [0] * duration
    for request in requests:
        sent[int(request.due)] += 1
        failed[int(request.due)] += not request.is_answered
    return {"sent": sent, "failed": failed}


def measure(experiment: Experiment, shop: Shop) -> Json:
    requests = list(arrivals(experiment.duration))

    clock = Clock()
    load = Load(shop, clock)
    fault_end, _ = results([in_background(run_fault, experiment, shop, clock), in_background(load.send, CLIENT, requests)])
    assert len(load.operations) == len(requests), "a thread of the load has crashed"
    time.sleep(SETTLE)

    return {
        **{name: counts([it for it in requests if it.function == name], experiment.duration) for name in ENDPOINTS},
        **shop.payments(),
        "fault_end": round(fault_end, 1),
        "lateness": {"p99": round(load.lateness(99), 4), "max": round(load.lateness(100), 4)},
        "versions": shop.versions(),
    }


def main(experiment: Experiment) -> None:
    handle_interruptions(interrupt_once)
    shop = Shop({"duration": f"{experiment.duration}s"}, REPAIRS[experiment.repair] if experiment.repair else {})
    with Lab([*shop.nodes, CLIENT]) as shop.lab:
        shop.set_up()
        take_turn(lambda: measure(experiment, shop))


if __name__ == "__main__":
    try:
        main(parse(json.loads(sys.argv[1])))
    except KeyboardInterrupt:
        sys.exit(130)
