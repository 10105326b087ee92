"""Schemathesis hooks for openapi.test.mjs: aim requests at stored data, keep the broker serving, and log each answer."""

import json
import random
import re
from pathlib import Path
from typing import Any

import requests
import schemathesis
from schemathesis import Case, CheckContext, HookContext, Response
from schemathesis.core.failures import Failure, ServerError
from schemathesis.openapi.checks import RejectedPositiveData

# The test writes plan.json into the working directory.
PLAN = json.loads(Path("plan.json").read_text())
ANSWERS = Path("answers.ndjson").open("w", buffering=1)
CHOICE = random.Random(PLAN["seed"])
WAIT_MS = 20
served: set[str] = set()


def operation_id(case: Case) -> str:
    return case.operation.definition.raw["operationId"]


def is_long(wait_ms: Any) -> bool:
    try:
        return float(wait_ms) > WAIT_MS
    except (TypeError, ValueError):
        return False


def aim(node: Any, stored: dict[str, list[str]], share: float) -> Any:
    """Replaces a share of the generated names and ids, which match nothing, with stored ones."""
    if isinstance(node, list):
        return [aim(element, stored, share) for element in node]
    if not isinstance(node, dict):
        return node
    aimed = {}
    for name, value in node.items():
        if name not in stored or CHOICE.random() >= share:
            aimed[name] = aim(value, stored, share)
        elif isinstance(value, list):
            aimed[name] = [CHOICE.choice(stored[name]) if isinstance(v, str) else v for v in value]
        else:
            aimed[name] = CHOICE.choice(stored[name]) if isinstance(value, str) else value
    return aimed


def forget_long_arrays(node: Any) -> None:
    """Schemathesis fills each array to its maxItems many times over, which would double the length of the run."""
    if isinstance(node, dict):
        if node.get("maxItems", 0) > 100:
            del node["maxItems"]
        node = list(node.values())
    if isinstance(node, list):
        for child in node:
            forget_long_arrays(child)


@schemathesis.hook
def before_load_schema(context: HookContext, raw_schema: dict[str, Any]) -> None:
    if not PLAN["longArrays"]:
        forget_long_arrays(raw_schema)
    # A default response would allow any status, so it is replaced with the statuses that its text names.
    statuses = re.findall(r"\b[45]\d\d\b", raw_schema["components"]["responses"]["Error"]["description"])
    for methods in raw_schema["paths"].values():
        for operation in methods.values():
            default = operation["responses"].pop("default")
            operation["responses"] = dict.fromkeys(statuses, default) | operation["responses"]


@schemathesis.hook
def before_call(context: HookContext, case: Case, kwargs: dict[str, Any]) -> None:
    name = operation_id(case)
    world = PLAN["worlds"][name]
    case.headers.update(world["headers"])
    share = CHOICE.choice([0, 0.8, 1]) if name in served else 1
    for part in ("path_parameters", "query", "body"):
        generated = getattr(case, part)
        aimed = aim(generated, world["stored"], share)
        if aimed != generated:
            setattr(case, part, aimed)
    # An empty long poll would take up to five minutes.
    if name == "fetch" and isinstance(case.body, dict) and is_long(case.body.get("maxWaitMs")):
        case.body = case.body | {"maxWaitMs": WAIT_MS}
    if str(case.query.get("wait")).lower() == "true" and is_long(case.query.get("timeout", 30000)):
        case.query = case.query | {"timeout": WAIT_MS}


@schemathesis.hook
def after_call(context: HookContext, case: Case, response: Response) -> None:
    name = operation_id(case)
    if case.method.lower() != case.operation.method.lower():
        return
    if response.status_code in (200, 201):
        served.add(name)
    ANSWERS.write(json.dumps({"operation": name, "status": response.status_code}) + "\n")
    # Switches are set back at once, so a 503 anywhere in the run is a fault.
    if case.path in PLAN["switches"] and case.method == "POST":
        requests.post(PLAN["url"] + case.path, json=PLAN["switches"][case.path], timeout=60).raise_for_status()


@schemathesis.hook
def filter_failure(context: HookContext, failure: Failure, case: Case, response: Response) -> bool:
    # Queen MQ's libraries expect this 503 for a position that the feed has not reached.
    if isinstance(failure, ServerError):
        return '"code":"feed_position_ahead"' not in response.text
    if not isinstance(failure, RejectedPositiveData):
        return True
    return not any(re.search(rule, response.text) for rule in PLAN["beyondSchema"])


@schemathesis.check
def common_headers(ctx: CheckContext, response: Response, case: Case) -> None:
    """The description promises these for every answer in its introduction, which Schemathesis cannot read."""
    assert response.headers.get("x-request-id"), "X-Request-Id is missing"
    assert "no-store" in ",".join(response.headers.get("cache-control", [])), "Cache-Control lacks no-store"
