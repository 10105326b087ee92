"""The calls that FakeJobs and AsyncFakeJobs share."""

import warnings
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, cast

from .._client.core import Core
from .._http.encoding import name_of
from .._tasks.base import AnyTask, BaseTask
from .._tasks.task_handlers import Work
from .._types import Around
from .fake_broker import FakeBroker
from .fake_run import run_waiting
from .fake_store import AddedJob


class FakeCalls:
    """Shows what a unit test has added."""

    _core: Core

    if TYPE_CHECKING:

        @property
        def tasks(self) -> Mapping[str, AnyTask]:
            """The tasks that are defined, by name."""
            ...

    def added(self, queue: AnyTask | str | None = None) -> list[AddedJob]:
        """Lists the jobs that were added, in any state, oldest first.

        Args:
            queue: A task or its name. By default, all jobs are listed.

        Raises:
            TypeError: It is anything else, such as a plain function.

        Example:
            sign_up("ada@example.com")
            assert fake.added(send)[0].payload == {"to": "ada@example.com"}
        """
        store = self._memory.store
        if queue is None:
            return list(store.jobs)
        if isinstance(queue, str | bytes):
            return store.jobs_of(name_of(queue))
        if not isinstance(queue, BaseTask):
            raise TypeError(f"added takes a task or the name of a queue, not {queue!r:.100}")
        jobs = store.jobs_of(queue.name)
        if not jobs and self.tasks.get(queue.name) is not queue:
            warnings.warn(
                f"the task {queue.name} belongs to another client, "
                "so this fake does not get its jobs",
                stacklevel=2,
            )
        return jobs

    def schedules(self) -> list[dict[str, Any]]:
        """Lists the schedules that are set. They add no jobs. `run` sets a task's own."""
        return list(self._memory.schedules.values())

    @property
    def _memory(self) -> FakeBroker:
        """It is another one inside `with fake.fake()`."""
        return cast(FakeBroker, self._core.broker)

    async def _run(self, handlers: Work | None, around: Around | None) -> None:
        work = self.tasks.values() if handlers is None else handlers
        await run_waiting(self._memory, work, around)
