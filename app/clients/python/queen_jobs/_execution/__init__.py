"""One attempt at a job, and the event loops and guards around it."""
