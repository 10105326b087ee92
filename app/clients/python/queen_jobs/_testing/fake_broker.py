"""Answers the requests of a fake from memory."""

import json
from collections import defaultdict
from collections.abc import Callable
from typing import Any
from urllib.parse import parse_qsl, unquote

from .._errors import QueenError
from .._http.broker import Broker
from .._http.encoding import to_json
from .fake_refusals import check_delay, check_flow, check_schedule
from .fake_store import AddedJob, FakeStore, Fields
from .fake_views import show_flow, show_job, show_queue

DEFAULT_OPTIONS: dict[str, Any] = {"leaseScope": "message", "retryLimit": 3, "retryDelay": 1000}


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
            answer = self._read(names, dict(parse_qsl(query)))
        else:
            answer = self._write(method, names, json.loads(to_json(body)))
            self.store.release()
        return json.loads(to_json(answer))  # A copy, which the caller may change.

    def _read(self, names: list[str], query: Fields) -> object:
        match names:
            case ["jobs", queue]:
                return show_queue(self.store, queue, query)
            case ["jobs", queue, id]:
                return show_job(self.store, self._find(queue, id))
            case ["workers"]:
                return {"workers": [], "total": 0}
            case ["consumer-groups"]:
                return []
            case ["flows", key]:
                return show_flow(self.store, key, query)
            case ["resources", "queues", queue]:
                return {"options": self.options[queue]}
        return None

    def _write(self, method: str, names: list[str], sent: Any) -> object:
        match [method, *names]:
            case ["POST", "push"]:
                return self._push_all(sent["items"])
            case ["POST", "timers"]:
                self._set_timer(sent[0])
            case ["POST", "jobs", queue]:
                return {"count": self.store.cancel_all(queue, sent["state"]), "skipped": 0}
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

    def _push_all(self, items: list[Fields]) -> object:
        for item in items:
            check_delay(item)
            check_flow(item.get("flow", {}))
        return [self._push(item) for item in items]

    def _push(self, item: Fields) -> object:
        flow = item.get("flow")
        has_dedup_window = self.options[item["queue"]].get("dedupWindowSeconds") != 0
        original = self.store.find_original(item, has_dedup_window)
        if original:
            return {"status": "duplicate", "transaction_id": original.id, "flow": flow}
        self.store.add(item)
        return {"status": "queued", "transaction_id": item["transactionId"], "flow": flow}

    def _set_timer(self, timer: Fields) -> None:
        check_delay(timer)
        self.store.debounce({**timer, "transactionId": timer["timerKey"], "payload": timer["data"]})

    def _find(self, queue: str, id: str) -> AddedJob:
        job = self.store.find(queue, id)
        if not job:
            raise QueenError(404, to_json({"error": "Job not found"}))
        return job

    def _act(self, job: AddedJob, action: str, sent: Fields) -> object:
        if action == "move":
            check_delay(sent)
        actions: dict[str, Callable[[], bool]] = {
            "cancel": lambda: self.store.cancel(job),
            "run": lambda: self.store.retry(job),
            "move": lambda: self.store.move(job, sent),
            "progress": lambda: self.store.set_progress(job, sent["progress"]),
        }
        if not actions[action]():
            raise QueenError(409, to_json({"state": job.state}))
        return show_job(self.store, job)

    def _schedule(self, queue: str, key: str, schedule: Fields) -> None:
        check_schedule(schedule)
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
