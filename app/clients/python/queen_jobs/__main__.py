"""python -m queen_jobs work MODULE:NAME"""

import sys
from argparse import ArgumentParser

from ._execution.signature import is_async
from ._jobs import AsyncJobs, Jobs
from ._processes.command import CannotWork, add_arguments, load, work
from ._tasks.base import AnyTask, BaseTask, definition_of
from ._tasks.task_handlers import work_of


def _tasks_of(target: str) -> list[AnyTask]:
    found = load(target)
    tasks = list(found.tasks.values()) if isinstance(found, (Jobs, AsyncJobs)) else found
    is_list = isinstance(tasks, (list, tuple))
    if not is_list or not all(isinstance(task, BaseTask) for task in tasks):
        raise CannotWork(f"{target} must be a Jobs, an AsyncJobs or a list of tasks")
    if not tasks:
        raise CannotWork(
            f"{target} has no tasks; its module must import the modules that define them"
        )
    cores = {definition_of(task).core for task in tasks}
    if len(cores) > 1 or any(core.is_fake for core in cores):
        raise CannotWork(f"the tasks of {target} must belong to one client, which cannot be a fake")
    return list(tasks)


def main() -> None:
    parser = ArgumentParser(prog="python -m queen_jobs")
    commands = parser.add_subparsers(dest="command", required=True)
    command = commands.add_parser("work", help="run tasks in child processes")
    command.add_argument(
        "target", metavar="MODULE:NAME", help="a Jobs, an AsyncJobs or a list of tasks"
    )
    add_arguments(command)
    given = parser.parse_args()
    try:
        tasks = _tasks_of(given.target)
        async_tasks = {task.name for task in tasks if is_async(task.function)}
        owners = {queue: task.name for task in tasks for queue in definition_of(task).names}
        work(
            definition_of(tasks[0]).core,
            lambda around: work_of(tasks, around),
            given,
            has_async_task=lambda queue: owners[queue] in async_tasks,
            names_of=lambda queue: [owners[queue], queue],
        )
    except CannotWork as error:
        sys.exit(f"queen_jobs: {error}")


if __name__ == "__main__":
    main()
