"""Applies the faults of a scenario to a real system."""

import signal

from .experiment import Json, seconds
from .history import Clock
from .products.product import Product


def inject(number: int, fault: Json, product: Product, clock: Clock) -> float:
    """Starts and ends a fault at its times, and returns when it ended. One without a length lasts to the end of the load."""
    ((family, settings),) = ((name, value) for name, value in fault.items() if name != "id")
    duration, start = seconds(product.scenario["duration"]), seconds(settings["at"])
    end = start + seconds(settings["for"]) if "for" in settings else duration
    if family in product.own_faults:
        return end
    clock.sleep_until(start)
    if family == "partition":
        named = [select(side, product) for side in settings["groups"] if side != "rest"]
        rest = [node for node in product.nodes if all(node not in side for side in named)]
        product.lab.cut(f"fault{number}", named + [rest] * ("rest" in settings["groups"]))
        clock.sleep_until(end)
        if "for" in settings:
            product.lab.heal(f"fault{number}")
        return end
    nodes = select(settings["where"], product)
    if family in ("crash", "restart"):
        for node in nodes:
            product.kill(node)
        end = start + seconds(settings["after"]) if family == "restart" else end
        clock.sleep_until(end)
        for node in nodes if end < duration else []:
            product.start(node)
    elif family == "pause":
        pause(nodes, product, clock, end)
    elif family == "pauses":
        while (start := start + seconds(settings["every"])) < end:
            clock.sleep_until(start)
            start = min(start + seconds(settings["length"]), end)
            pause(nodes, product, clock, start)
    else:
        raise ValueError(f"the rigs cannot inject the fault {family}")
    return end


def pause(nodes: list[str], product: Product, clock: Clock, until: float) -> None:
    for node in nodes:
        product.send_signal(node, signal.SIGSTOP)
    clock.sleep_until(until)
    for node in nodes:
        product.send_signal(node, signal.SIGCONT)


def select(selector: Json, product: Product) -> list[str]:
    if isinstance(selector, list):
        return selector
    ((rule, _),) = selector.items()
    if rule == "leader":
        return [product.leader()]
    raise ValueError(f"the rigs cannot resolve the selector {rule}")
