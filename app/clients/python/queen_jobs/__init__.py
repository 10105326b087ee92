"""Adds and runs background jobs with the Queen broker."""

from ._errors import JobCancelled, JobPostponed, PermanentError, QueenError
from ._http.messages import HttpRequest, HttpResponse
from ._jobs import AsyncFakeJobs, AsyncJobs, FakeJobs, Jobs
from ._task_types import NewTaskJob, TaskCounts, TaskJob, TaskOptions, TaskPage, TaskWorker
from ._tasks.async_task import AsyncTask
from ._tasks.task import Task
from ._types import (
    Added,
    Cursor,
    Flow,
    FlowStatus,
    Handlers,
    Headers,
    Job,
    NewJob,
    Response,
    RunningJob,
)

__all__ = [
    "Added",
    "AsyncFakeJobs",
    "AsyncJobs",
    "AsyncTask",
    "Cursor",
    "FakeJobs",
    "Flow",
    "FlowStatus",
    "Handlers",
    "Headers",
    "HttpRequest",
    "HttpResponse",
    "Job",
    "JobCancelled",
    "JobPostponed",
    "Jobs",
    "NewJob",
    "NewTaskJob",
    "PermanentError",
    "QueenError",
    "Response",
    "RunningJob",
    "Task",
    "TaskCounts",
    "TaskJob",
    "TaskOptions",
    "TaskPage",
    "TaskWorker",
]
