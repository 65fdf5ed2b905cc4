"""A real gRPC channel with `round_robin` over three servers, of which one is cut off or paused."""
