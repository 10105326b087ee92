"""The worker that runs jobs in child processes."""
