"""The JSON gateway of etcd."""

import base64
import http.client
import json
from typing import Any


def encoded(text: object) -> str:
    return base64.b64encode(str(text).encode()).decode()


def post(address: str, path: str, body: dict[str, Any], timeout: float = 10.0) -> Any:
    connection = http.client.HTTPConnection(address, 2379, timeout=timeout)
    try:
        connection.request("POST", f"/v3/{path}", json.dumps(body))
        answer = json.load(connection.getresponse())
    except (http.client.HTTPException, ValueError) as error:
        raise OSError(error) from error
    finally:
        connection.close()
    if "error" in answer:
        raise OSError(answer["error"])
    return answer
