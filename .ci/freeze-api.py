#!/usr/bin/env python3
"""Prints the documented API of the checkout in the current folder, as a Rust module that has to keep compiling.

    .ci/freeze-api.py > tests/promises/api_COMMIT.rs

The module names every path, method and trait member, matches every struct and enum as completely as a user can, and requires the
standard traits that each type implements. It checks no signatures, and leaves out functions that have type parameters of their own.
"""

import argparse
import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

# A value in rustdoc's JSON.
Json = dict[str, Any]

HEADER = """\
//! The documented API of a release, printed by `.ci/freeze-api.py`. A change that breaks this file breaks users' programs: fix the
//! library, not this file.
#![allow(warnings, clippy::all)]"""

KEYWORDS = {"for", "type", "in", "if", "else", "where", "loop", "match"}

STANDARD_TRAITS = {
    **{name: name for name in ("Clone", "Copy", "Default", "Eq", "Ord", "PartialEq", "PartialOrd", "Send", "Sync")},
    "Debug": "std::fmt::Debug",
    "Display": "std::fmt::Display",
    "Error": "std::error::Error",
    "FromStr": "std::str::FromStr",
    "Hash": "std::hash::Hash",
}


class Crate:
    """The documented items of one package."""

    def __init__(self, file: Path) -> None:
        document = json.loads(file.read_text(encoding="utf-8"))
        self.index: Json = document["index"]
        self.root: Json = self.item(document["root"])
        # Users reach the package `partita_host` as `partita::host`.
        self.path = file.stem.replace("_", "::")

    def item(self, number: int) -> Json:
        return self.index[str(number)]

    def items(self, numbers: list[int]) -> list[Json]:
        """Returns the documented items among these."""
        return [self.item(number) for number in numbers if str(number) in self.index]

    def walk(self, item: Json, path: str) -> Iterator[tuple[str, Json | None]]:
        """Yields each path below a module with its item, or with `None` if another package defines the item."""
        if "module" not in item["inner"]:
            yield path, item
            return
        for child in self.items(item["inner"]["module"]["items"]):
            use = child["inner"].get("use")
            if use is None:
                if child["name"]:
                    yield from self.walk(child, f"{path}::{child['name']}")
                continue
            target = self.index.get(str(use["id"]))
            if use["is_glob"]:
                if target and "module" in target["inner"]:
                    yield from self.walk(target, path)
            elif target:
                yield from self.walk(target, f"{path}::{use['name']}")
            else:
                yield f"{path}::{use['name']}", None

    def pattern(self, item: Json, kind: Json | str) -> str:
        """Returns the pattern that follows the name of a struct or variant; it is empty if a user can name no field."""
        if isinstance(kind, str):
            return ""
        if "tuple" in kind:
            return "" if None in kind["tuple"] else "(" + ", ".join("_" for _ in kind["tuple"]) + ")"
        body = kind.get("struct") or kind["plain"]
        names = (field["name"] for field in self.items(body["fields"]))
        fields = [f"r#{name}: _" if name in KEYWORDS else f"{name}: _" for name in names]
        if body["has_stripped_fields"] or is_non_exhaustive(item):
            fields.append("..")
        return " { " + ", ".join(fields) + " }"

    def destructuring(self, item: Json, path: str, arguments: str) -> list[str]:
        """Returns a closure that takes a struct or enum apart, unless it is opaque."""
        if struct := item["inner"].get("struct"):
            pattern = self.pattern(item, struct["kind"])
            is_opaque = pattern in ("", " { .. }")
            return [] if is_opaque else [f"|v: &{path}{arguments}| {{ let {path}{pattern} = v; }}"]
        enum = item["inner"]["enum"]
        arms = [
            f"{path}::{variant['name']}{self.pattern(variant, variant['inner']['variant']['kind'])} => (),"
            for variant in self.items(enum["variants"])
        ]
        if is_non_exhaustive(item) or enum["has_stripped_variants"]:
            arms.append("_ => (),")
        return [f"|v: &{path}{arguments}| match *v {{ {' '.join(arms)} }}"]

    def members(self, block: Json) -> list[str]:
        """Returns the functions and constants of an `impl` block or a trait that can be named without type arguments."""
        return [
            member["name"]
            for member in self.items(block["items"])
            if "assoc_const" in member["inner"]
            or ("function" in member["inner"] and not type_parameters(member["inner"]["function"]))
        ]


def is_non_exhaustive(item: Json) -> bool:
    return "non_exhaustive" in json.dumps(item["attrs"])


def type_parameters(definition: Json) -> list[Json]:
    return [parameter for parameter in definition["generics"]["params"] if "lifetime" not in parameter["kind"]]


def trait_name(reference: Json) -> str:
    return reference["path"].rpartition("::")[2]


def has_arguments(reference: Json) -> bool:
    arguments = reference["args"]
    return arguments is not None and arguments != {"angle_bracketed": {"args": [], "constraints": []}}


class Listing:
    """The lines of the module."""

    def __init__(self, crates: list[Crate]) -> None:
        self.paths: set[str] = set()
        self.traits = dict(STANDARD_TRAITS)
        # Expressions without type parameters, and items that declare their own.
        self.expressions: list[str] = []
        self.generic_items: list[str] = []
        definitions: dict[tuple[str, int], tuple[Crate, str, Json]] = {}
        for crate in crates:
            for path, item in crate.walk(crate.root, crate.path):
                self.paths.add(path)
                if item is not None:
                    definitions.setdefault((crate.path, item["id"]), (crate, path, item))
                    if "trait" in item["inner"]:
                        self.traits.setdefault(item["name"], path)
        for crate, path, item in definitions.values():
            ((kind, definition),) = item["inner"].items()
            if kind == "trait":
                self.add_trait(crate, path, definition)
            elif kind in ("struct", "enum"):
                self.add_type(crate, path, item, definition)

    def declaration(self, definition: Json) -> list[str] | None:
        """Returns type parameters with their bounds, or `None` if they need more than the names of traits."""
        if definition["generics"]["where_predicates"]:
            return None
        parameters = []
        for parameter in type_parameters(definition):
            if "type" not in parameter["kind"]:
                return None
            bounds = [bound["trait_bound"]["trait"] for bound in parameter["kind"]["type"]["bounds"] if "trait_bound" in bound]
            if any(has_arguments(bound) or trait_name(bound) not in self.traits for bound in bounds):
                return None
            names = [self.traits[trait_name(bound)] for bound in bounds]
            parameters.append(f"{parameter['name']}: " + " + ".join([*names, "'static"]))
        return parameters

    def add(self, parameters: list[str] | None, expressions: list[str]) -> None:
        if parameters == []:
            self.expressions += expressions
        elif parameters and expressions:
            body = "".join(f"    let _ = {expression};\n" for expression in expressions)
            self.generic_items.append(f"const _: () = {{ fn uses<{', '.join(parameters)}>() {{\n{body}}} }};")

    def add_trait(self, crate: Crate, path: str, trait: Json) -> None:
        if not type_parameters(trait):
            self.add([f"T: {path}"], [f"<T as {path}>::{name}" for name in crate.members(trait)])

    def add_type(self, crate: Crate, path: str, item: Json, definition: Json) -> None:
        names = [parameter["name"] for parameter in type_parameters(definition)]
        arguments = f"::<{', '.join(names)}>" if names else ""
        self.add(self.declaration(definition), crate.destructuring(item, path, arguments))
        implemented = set()
        for block in (entry["inner"]["impl"] for entry in crate.items(definition["impls"])):
            trait = block["trait"]
            if trait is None:
                # A block for particular type arguments has other parameters than its type.
                if [parameter["name"] for parameter in type_parameters(block)] == names:
                    self.add(self.declaration(block), [f"{path}{arguments}::{name}" for name in crate.members(block)])
            elif not (block["is_negative"] or block["blanket_impl"] or has_arguments(trait)):
                implemented.add(trait_name(trait))
        bounds = " + ".join(self.traits[name] for name in sorted(implemented & self.traits.keys()))
        if bounds and not definition["generics"]["params"]:
            self.generic_items.append(f"const _: () = {{ fn has<T: {bounds}>() {{}} has::<{path}>; }};")

    def lines(self) -> Iterator[str]:
        yield HEADER
        yield from (f"mod u{number} {{ use {path}; }}" for number, path in enumerate(sorted(self.paths)))
        yield "fn main() {"
        yield from (f"    let _ = {expression};" for expression in self.expressions)
        yield "}"
        yield from self.generic_items


def document(target: Path) -> list[Crate]:
    """Runs rustdoc, whose JSON output is unstable and so needs `RUSTC_BOOTSTRAP`."""
    environment = os.environ | {"RUSTC_BOOTSTRAP": "1", "RUSTDOCFLAGS": "-Z unstable-options --output-format json"}
    command = ["cargo", "doc", "--no-deps", "--lib", "--all-features", "--target-dir", str(target)]
    subprocess.run(command, env=environment, check=True)
    return [Crate(file) for file in sorted((target / "doc").glob("partita*.json"))]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--target-dir", type=Path, default=Path("target/api"), help="the folder for Cargo's files")
    print("\n".join(Listing(document(parser.parse_args().target_dir)).lines()))


if __name__ == "__main__":
    main()
