"""python -m queen_jobs work MODULE:NAME"""

import sys
from argparse import ArgumentParser

from ._jobs import AsyncJobs, Jobs
from ._processes.command import CannotWork, add_arguments, load, work
from ._tasks.task import AnyTask, BaseTask
from ._tasks.task_handlers import work_of


def _tasks_of(target: str) -> list[AnyTask]:
    found = load(target)
    tasks = list(found.tasks.values()) if isinstance(found, (Jobs, AsyncJobs)) else found
    if not (isinstance(tasks, (list, tuple)) and all(isinstance(task, BaseTask) for task in tasks)):
        raise CannotWork(f"{target} must be a Jobs, an AsyncJobs or a list of tasks")
    if not tasks:
        raise CannotWork(
            f"{target} has no tasks; its module must import the modules that define them"
        )
    if any(task._core is not tasks[0]._core or task._core.is_fake for task in tasks):
        raise CannotWork(f"the tasks of {target} must belong to one client, which cannot be a fake")
    return list(tasks)


def main() -> None:
    parser = ArgumentParser(prog="python -m queen_jobs")
    command = parser.add_subparsers(dest="command", required=True).add_parser(
        "work", help="run tasks in child processes"
    )
    command.add_argument(
        "target", metavar="MODULE:NAME", help="a Jobs, an AsyncJobs or a list of tasks"
    )
    add_arguments(command)
    given = parser.parse_args()
    try:
        tasks = _tasks_of(given.target)
        work(tasks[0]._core, lambda around: work_of(tasks, around), given)
    except CannotWork as error:
        sys.exit(f"queen_jobs: {error}")


if __name__ == "__main__":
    main()
