"""The real programs. This module imports none of them, so that a rig needs only the client libraries that it uses."""
