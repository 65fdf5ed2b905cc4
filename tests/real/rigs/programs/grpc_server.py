"""A gRPC server that answers with its name: `grpc_server.py ADDRESS:PORT NAME`."""

import sys
from concurrent.futures import ThreadPoolExecutor

import grpc

address, name = sys.argv[1:]

# By default a server hangs up on clients that ping more often than every five minutes without any data.
options = [("grpc.http2.min_ping_interval_without_data_ms", 1000), ("grpc.keepalive_permit_without_calls", 1)]
method = grpc.unary_unary_rpc_method_handler(lambda _body, _context: name.encode())
handler = grpc.method_handlers_generic_handler("rig", {"name": method})
server = grpc.server(ThreadPoolExecutor(4), handlers=[handler], options=options)

server.add_insecure_port(address)
server.start()
server.wait_for_termination()
