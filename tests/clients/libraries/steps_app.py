"""The application of test_task_steps.py. Its handler commits one transaction for each step."""

import os

import psycopg
from queen_jobs import Jobs


def commit_steps(steps, job):
    answers = []
    with psycopg.connect() as connection:
        for step in steps:
            with connection.transaction(force_rollback=True):
                job.once(connection, step)
            with connection.transaction():
                answers.append(job.once(connection, step))
    return answers


jobs = Jobs()
jobs.task(os.environ.get("QUEUE", "unused"), retry_limit=0)(commit_steps)
