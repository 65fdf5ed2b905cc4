"""Small programs that run on the machines of a lab."""
