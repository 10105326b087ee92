"""Input for `mypy --strict`, which refuses each `ignore` that has no such error."""
from typing import Any, TypedDict

from queen_jobs import AsyncJobs, Jobs, RunningJob, Task

jobs, async_jobs = Jobs(), AsyncJobs()


class Mail(TypedDict):
    to: str


class Session:
    def execute(self, query: str) -> list[int]:
        return []


class AsyncSession:
    async def execute(self, query: str) -> list[int]:
        return []


@jobs.task("mail", retry_limit=5, timeout_seconds=30, schedules={"nightly": {"cron": "0 2 * * *", "payload": {"to": "a"}}})
def send(payload: Mail) -> str:
    return payload["to"]


@jobs.task("credit")
def credit(payload: int, job: RunningJob) -> bool:
    return job.once(Session())


@async_jobs.task("report")
async def report(payload: int, *, job: RunningJob) -> bool:
    await report.add(1, tx=AsyncSession())
    await report.add("1")  # type: ignore[arg-type]
    report.add(1)  # type: ignore[unused-coroutine]
    return await job.once(AsyncSession())


send({"to": "a"}).upper()
send.add_many([{"payload": {"to": "a"}, "id": "a"}], tx=Session())
tasks: list[Task[Any, ..., Any]] = [send, credit]
jobs.work(tasks)
jobs.work([send, credit, report], around=lambda job, run: run(), on_error=lambda error, job: job.id)
with jobs.fake() as fake:
    fake.run(jobs.tasks.values())

send.add({"to": 1})  # type: ignore[typeddict-item]
send.add_or_find({})  # type: ignore[typeddict-item]
send.add_many([{"payload": 1}])  # type: ignore[typeddict-item]
send.debounce("a", 1, delay_seconds=1)  # type: ignore[arg-type]
send.schedule("a", 1, every_seconds=1)  # type: ignore[arg-type]
send.add({"to": "a"}, delay=1)  # type: ignore[call-arg]
send.add({"to": "a"}, tx="a")  # type: ignore[arg-type]
send.list(state="done")  # type: ignore[arg-type]
print(send.list()["jobs"][0]["payload"]["from"])  # type: ignore[typeddict-item]
jobs.task("a", retry_limt=1)  # type: ignore[call-arg]
jobs.task("a", schedules={"a": {"crom": ""}})  # type: ignore[typeddict-unknown-key]
jobs.work([print])  # type: ignore[list-item]
