"""The broker in memory that the fakes use."""
