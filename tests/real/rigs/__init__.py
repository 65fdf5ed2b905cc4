"""The rigs that run the scenario of an experiment against the real programs."""
