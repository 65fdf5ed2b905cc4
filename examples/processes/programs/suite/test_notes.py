"""These stand for your tests."""

import json
import os
from urllib.request import Request, urlopen


def call(path, body=None):
    data = body and json.dumps(body).encode()
    request = Request(os.environ["BASE_URL"] + path, data, {"Content-Type": "application/json"})
    with urlopen(request, timeout=10) as response:
        return json.load(response)


def test_a_note_can_be_read_back():
    note = call("/notes", {"text": "buy milk"})
    assert call(f"/notes/{note['id']}") == {"text": "buy milk"}
