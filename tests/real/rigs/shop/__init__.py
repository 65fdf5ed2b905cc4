"""A real shop of nginx, Gunicorn, PostgreSQL, Redis and a payment service, under one fault at a time."""
