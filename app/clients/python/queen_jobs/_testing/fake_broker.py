"""Answers the requests of a fake from memory."""

import json
from collections import defaultdict
from collections.abc import Callable
from typing import Any
from urllib.parse import parse_qsl, unquote

from .._client.input import camel_case
from .._errors import QueenError
from .._http.broker import Broker
from .._http.encoding import to_json
from .fake_store import FAILED, FakeStore, Fields
from .fake_store import AddedJob as AddedJob

DEFAULT_OPTIONS: dict[str, Any] = {"leaseScope": "message", "retryLimit": 3}
STATES_IN_FLOW = {
    "scheduled": ("scheduled",),
    "held": ("held",),
    "open": ("ready", "running", "retrying"),
    "failed": FAILED,
}


def _shown(job: AddedJob) -> object:
    shown = {
        "queue": job.queue,
        "transactionId": job.id,
        "state": job.state,
        "data": job.payload,
        "consumerGroup": None,
        "lastError": job.last_error,
        "attempts": job.attempts,
        "runAt": job.run_at,
        "progress": job.progress,
        "result": job.result,
    }
    if job.flow:
        shown["flow"] = camel_case(job.flow)
    if job.headers:
        shown["headers"] = job.headers
    return shown


class FakeBroker(Broker):
    def __init__(self, *, blocks: bool) -> None:
        super().__init__("", None, blocks=blocks)
        self.store = FakeStore()
        self.schedules: dict[tuple[str, str], dict[str, Any]] = {}
        self.options: dict[str, dict[str, Any]] = defaultdict(DEFAULT_OPTIONS.copy)

    async def request(self, method: str, path: str, body: object = None, seconds: float = 0) -> Any:
        route, _, query = path.partition("?")
        names = [unquote(name) for name in route.split("/")]
        if method == "GET":
            return self._read(names, dict(parse_qsl(query)))
        answer = self._write(method, names, json.loads(to_json(body)))
        self.store.release()
        return answer

    def added(self, queue: str | None) -> list[AddedJob]:
        return list(self.store.jobs) if queue is None else self.store.jobs_of(queue)

    def _read(self, names: list[str], query: Fields) -> object:
        match names:
            case ["jobs", queue]:
                return self._list(queue, query)
            case ["jobs", queue, id]:
                return _shown(self._find(queue, id))
            case ["flows", key]:
                return self._flow(key, query)
            case ["resources", "queues", queue]:
                return {"options": self.options[queue]}
        return None

    def _write(self, method: str, names: list[str], sent: Any) -> object:
        match [method, *names]:
            case ["POST", "push"]:
                return [self._push(item) for item in sent["items"]]
            case ["POST", "timers"]:
                self._set_timer(sent[0])
            case ["POST", "jobs", queue, id, action]:
                return self._act(self._find(queue, id), action, sent)
            case ["PUT", "schedules", queue, key]:
                self._schedule(queue, key, sent)
            case ["DELETE", "schedules", queue, key]:
                return {"deleted": self.schedules.pop((queue, key), None) is not None}
            case ["POST", "definitions", *_]:
                return self._define(sent["queues"])
            case ["POST", "configure"]:
                return self._configure(sent["queue"], sent["options"])
        return None

    def _push(self, item: Fields) -> object:
        flow = item.get("flow")
        original = self.store.find_original(item)
        if original:
            return {"status": "duplicate", "transaction_id": original.id, "flow": flow}
        self.store.add(item)
        return {"status": "queued", "transaction_id": item["transactionId"], "flow": flow}

    def _set_timer(self, timer: Fields) -> None:
        self.store.debounce({**timer, "transactionId": timer["timerKey"], "payload": timer["data"]})

    def _find(self, queue: str, id: str) -> AddedJob:
        job = self.store.find(queue, id)
        if not job:
            raise QueenError(404, to_json({"error": "Job not found"}))
        return job

    def _act(self, job: AddedJob, action: str, sent: Fields) -> object:
        actions: dict[str, Callable[[], bool]] = {
            "cancel": lambda: self.store.cancel(job),
            "run": lambda: self.store.retry(job),
            "move": lambda: self.store.move(job, sent),
            "progress": lambda: self.store.set_progress(job, sent["progress"]),
        }
        if not actions[action]():
            raise QueenError(409, to_json({"state": job.state}))
        return _shown(job)

    def _list(self, queue: str, query: Fields) -> object:
        jobs = self.store.jobs_of(queue)
        limit = int(query.get("limit", 50))
        first = int(query.get("after", -1)) + 1
        state = query.get("state")
        places = [i for i in range(first, len(jobs)) if state in (None, jobs[i].state)]
        return {
            "jobs": [_shown(jobs[i]) for i in places[:limit]],
            "nextAfter": str(places[limit - 1]) if len(places) > limit else None,
        }

    def _flow(self, key: str, query: Fields) -> object:
        members = [job for job in self.store.jobs if job.flow.get("key") == key]
        counts = {
            name: sum(job.state in states for job in members)
            for name, states in STATES_IN_FLOW.items()
        }
        if counts["scheduled"] == 0:
            del counts["scheduled"]
        jobs = [job for job in members if job.state != "completed"]
        if "state" in query:
            jobs = [job for job in jobs if job.state in STATES_IN_FLOW[query["state"]]]
        return {"key": key, **counts, "jobs": [_shown(job) for job in jobs], "nextAfter": None}

    def _schedule(self, queue: str, key: str, schedule: Fields) -> None:
        self.schedules[queue, key] = {"queue": queue, "key": key, **schedule}

    def _define(self, queues: Fields) -> object:
        for queue, definition in queues.items():
            self._configure(queue, definition["options"])
            for key, schedule in definition.get("schedules", {}).items():
                self._schedule(queue, key, schedule)
        return {"warnings": []}

    def _configure(self, queue: str, changes: Fields) -> object:
        self.options[queue].update(changes)
        return {"options": self.options[queue]}
