"""Answers the requests of FakeJobs from memory. It has no clock and no limits."""

import json
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import parse_qsl, unquote

from .._client.input import camel_case
from .._errors import QueenError
from .._http.broker import Broker
from .._http.encoding import to_json

WAITING = ("scheduled", "ready", "retrying")
STATES_IN_FLOW = {
    "scheduled": ("scheduled",),
    "held": ("held",),
    "open": ("ready", "running", "retrying"),
    "failed": ("dead", "cancelled"),
}


@dataclass
class AddedJob:
    queue: str
    id: str
    payload: Any
    state: str
    delay_seconds: float | None
    run_at: str | None
    unique_key: str | None
    flow: dict[str, Any]  # Empty if it has none.
    attempts: int = 0
    failures: int = 0
    last_error: str | None = None
    progress: Any = None
    result: Any = None
    headers: dict[str, str] = field(default_factory=dict)


def _shown(job: AddedJob) -> object:
    return {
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
        **({"flow": camel_case(job.flow)} if job.flow else {}),
        **({"headers": job.headers} if job.headers else {}),
    }


class FakeBroker(Broker):
    def __init__(self, *, blocks: bool) -> None:
        super().__init__("", None, blocks=blocks)
        self.jobs: list[AddedJob] = []
        self.schedules: dict[tuple[str, str], dict[str, Any]] = {}
        self.options: dict[str, dict[str, Any]] = defaultdict(
            lambda: {"leaseScope": "message", "retryLimit": 3}
        )

    async def request(self, method: str, path: str, body: object = None, seconds: float = 0) -> Any:
        answer = self._answer(method, path, json.loads(to_json(body)))
        self.release()
        return answer

    def added(self, queue: str | None) -> list[AddedJob]:
        return [job for job in self.jobs if queue in (None, job.queue)]

    def release(self) -> None:
        """Releases each held job whose `after` is met. Later `after` jobs do not count."""
        for place, job in enumerate(self.jobs):
            ends = (
                ("completed", "dead", "cancelled")
                if job.flow.get("after") == "ended"
                else ("completed",)
            )
            if job.state == "held" and all(
                other.state in ends
                for i, other in enumerate(self.jobs)
                if other.flow.get("key") == job.flow["key"]
                and (i < place or "after" not in other.flow)
            ):
                job.state = "ready"

    def _answer(self, method: str, path: str, sent: Any) -> Any:
        query = dict(parse_qsl(path.partition("?")[2]))
        match [method, *map(unquote, path.partition("?")[0].split("/"))]:
            case ["POST", "push"]:
                return [{**self._push(item), "flow": item.get("flow")} for item in sent["items"]]
            case ["POST", "definitions", *_]:
                for queue, definition in sent["queues"].items():
                    self.options[queue].update(definition["options"])
                    for key, schedule in definition.get("schedules", {}).items():
                        self.schedules[queue, key] = {"queue": queue, "key": key, **schedule}
                return {"warnings": []}
            case ["GET", "jobs", queue]:
                return self._page(
                    queue,
                    query.get("state"),
                    int(query.get("limit", 50)),
                    int(query.get("after", -1)),
                )
            case [_, "jobs", queue, id, *action]:
                return self._act(self._find(queue, id), "".join(action), sent)
            case ["GET", "flows", key]:
                return self._flow(key, query.get("state"))
            case ["POST", "timers"]:
                self._set_timer(sent[0])
            case ["PUT", "schedules", queue, key]:
                self.schedules[queue, key] = {"queue": queue, "key": key, **sent}
            case ["DELETE", "schedules", queue, key]:
                return {"deleted": self.schedules.pop((queue, key), None) is not None}
            case ["POST", "configure"]:
                self.options[sent["queue"]].update(sent["options"])
                return {"options": self.options[sent["queue"]]}
            case ["GET", "resources", "queues", queue]:
                return {"options": self.options[queue]}

    def _page(self, queue: str, state: str | None, limit: int, after: int) -> object:
        places = [
            i
            for i, job in enumerate(self.jobs)
            if i > after and job.queue == queue and state in (None, job.state)
        ]
        return {
            "jobs": [_shown(self.jobs[i]) for i in places[:limit]],
            "nextAfter": str(places[limit - 1]) if places[limit:] else None,
        }

    def _flow(self, key: str, state: str | None) -> object:
        jobs = [job for job in self.jobs if job.flow.get("key") == key and job.state != "completed"]
        counts = {
            name: sum(job.state in states for job in jobs)
            for name, states in STATES_IN_FLOW.items()
        }
        return {
            "key": key,
            **{name: count for name, count in counts.items() if count or name != "scheduled"},
            "jobs": [
                _shown(job) for job in jobs if not state or job.state in STATES_IN_FLOW[state]
            ],
            "nextAfter": None,
        }

    def _find(self, queue: str, id: str) -> AddedJob | None:
        return next(
            (job for job in reversed(self.jobs) if (job.queue, job.id) == (queue, id)), None
        )

    def _store(self, item: dict[str, Any], id: str, payload: object) -> None:
        flow = {
            name.replace("Seconds", "_seconds"): value
            for name, value in item.get("flow", {}).items()
        }
        state = (
            "scheduled"
            if item.get("delaySeconds", 0) > 0 or "deliverAt" in item
            else "held"
            if "after" in flow
            else "ready"
        )
        self.jobs.append(
            AddedJob(
                item["queue"],
                id,
                payload,
                state,
                item.get("delaySeconds"),
                item.get("deliverAt"),
                item.get("uniqueKey"),
                flow,
                headers=item.get("headers", {}),
            )
        )

    def _push(self, item: dict[str, Any]) -> dict[str, str]:
        keyed = (
            job
            for job in self.jobs
            if job.unique_key
            and (job.queue, job.unique_key) == (item["queue"], item.get("uniqueKey"))
            and job.attempts == 0
            and job.state in WAITING
        )
        if twin := self._find(item["queue"], item["transactionId"]) or next(keyed, None):
            return {"status": "duplicate", "transaction_id": twin.id}
        self._store(item, item["transactionId"], item["payload"])
        return {"status": "queued", "transaction_id": item["transactionId"]}

    def _set_timer(self, timer: dict[str, Any]) -> None:
        if (job := self._find(timer["queue"], timer["timerKey"])) and job.state == "scheduled":
            job.payload, job.delay_seconds, job.run_at = (
                timer["data"],
                timer.get("delaySeconds"),
                timer.get("deliverAt"),
            )
            job.headers = timer.get("headers", {})
        else:
            self._store(timer, timer["txn"], timer["data"])

    def _act(self, job: AddedJob | None, action: str, sent: Any) -> object:
        if not job:
            raise QueenError(404, to_json({"error": "Job not found"}))
        if action == "progress" and job.state == "running":
            job.progress = sent["progress"]
        elif action == "cancel" and job.state not in ("completed", "dead"):
            job.state = "cancelled"
        elif action == "run" and job.state == "dead":
            job.state = "held" if job.flow.get("strict") and "after" in job.flow else "ready"
            job.attempts, job.failures = 0, 0
        elif action == "run" and job.state in (*WAITING, "held"):
            job.state = "ready"
        elif action == "move" and job.state in ("scheduled", "held", "retrying"):
            job.delay_seconds, job.run_at = sent.get("delaySeconds"), sent.get("deliverAt")
            if "after" in job.flow and job.state != "retrying":
                job.state = "scheduled" if job.delay_seconds or job.run_at else "held"
        elif action:
            raise QueenError(409, to_json({"state": job.state}))
        return _shown(job)
