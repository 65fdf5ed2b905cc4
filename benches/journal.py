#!/usr/bin/python3
"""A small, sound store for hunts.py. It logs the start and the end of each write, so its log shows the crashes inside one."""

import os
import sys
import zlib
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager

sys.path.append(os.environ["PROGRAMS"])
from embedded import listen

lists: defaultdict[int, list[int]] = defaultdict(list)
journal = os.open("journal", os.O_RDWR | os.O_CREAT | os.O_APPEND)


@contextmanager
def logged(purpose: str) -> Iterator[None]:
    os.write(sys.stdout.fileno(), f"{purpose} begins\n".encode())
    try:
        yield
    finally:
        # An exit after an error of the disk is no crash inside a write.
        os.write(sys.stdout.fileno(), b"write ends\n")


def record_of(entry: bytes) -> bytes:
    return b"%08x %s\n" % (zlib.crc32(entry), entry)


def recover() -> None:
    length = 0
    for record in os.pread(journal, os.fstat(journal).st_size, 0).splitlines(keepends=True):
        entry = record[9:-1]
        if record != record_of(entry):
            break
        key, element = map(int, entry.split())
        lists[key].append(element)
        length += len(record)

    with logged("repair"):
        os.ftruncate(journal, length)
        os.fsync(journal)
        os.fsync(os.open(".", os.O_RDONLY))


def append(key: int, element: int) -> None:
    record = record_of(b"%d %d" % (key, element))
    with logged("append"):
        while record:
            record = record[os.write(journal, record) :]
        os.fsync(journal)
    lists[key].append(element)


recover()
listen(append, lambda key: lists[key])
