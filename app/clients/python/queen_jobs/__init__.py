"""Adds and runs background jobs with the Queen broker."""
from ._attempt import Handlers, RunningJob
from ._calls import Added, FlowStatus, Job, NewJob
from ._database import Cursor
from ._endpoint import Headers, Response
from ._errors import JobCancelled, PermanentError, QueenError
from ._fake import AsyncFakeJobs, FakeJobs
from ._input import Flow
from ._jobs import AsyncJobs, Jobs

__all__ = ["Added", "AsyncFakeJobs", "AsyncJobs", "Cursor", "FakeJobs", "Flow", "FlowStatus", "Handlers", "Headers", "Job",
           "JobCancelled", "Jobs", "NewJob", "PermanentError", "QueenError", "Response", "RunningJob"]
