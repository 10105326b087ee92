"""Requests to the broker: credentials, transports and shared adds."""
