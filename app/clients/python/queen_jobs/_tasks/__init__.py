"""Tasks: their definitions, calls, schemas and traces."""
