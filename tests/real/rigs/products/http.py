"""An HTTP client that opens a connection for each request, and never repeats one."""

import socket

PORT = 8080


def request(address: str, method_and_path: str, timeout: float) -> None:
    """Raises an `OSError` unless the status is 200."""
    with socket.create_connection((address, PORT), timeout) as connection:
        connection.sendall(f"{method_and_path} HTTP/1.1\r\nHost: app\r\nContent-Length: 0\r\nConnection: close\r\n\r\n".encode())
        if connection.recv(999)[9:12] != b"200":
            raise ConnectionError
