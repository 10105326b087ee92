"""Adds and runs background jobs with the Queen broker."""
from ._attempt import Handlers, RunningJob
from ._calls import Added, FlowStatus, Job, NewJob
from ._database import Cursor
from ._endpoint import Headers, Response
from ._errors import JobCancelled, PermanentError, QueenError
from ._fake import AsyncFakeJobs, FakeJobs
from ._input import Flow
from ._jobs import AsyncJobs, Jobs
from ._task import AsyncTask, Task
from ._task_types import NewTaskJob, TaskJob, TaskOptions, TaskPage

__all__ = ["Added", "AsyncFakeJobs", "AsyncJobs", "AsyncTask", "Cursor", "FakeJobs", "Flow", "FlowStatus", "Handlers", "Headers", "Job",
           "JobCancelled", "Jobs", "NewJob", "NewTaskJob", "PermanentError", "QueenError", "Response", "RunningJob", "Task", "TaskJob",
           "TaskOptions", "TaskPage"]
