"""Adds jobs in the application's transaction, for the caller's tenant.

app/clients/README.md explains the statements.
"""

import inspect
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Any

from .._http.broker import Broker
from .._http.encoding import to_json
from .callers import Caller
from .core import Core
from .database import execute, reader_of, value_of

DEFAULT_TENANT = "00000000-0000-0000-0000-000000000001"
TENANT_LOOKUP_SECONDS = 5  # The caller's transaction stays open meanwhile.

ID_AND_TIME = "%s::text, %s::float8, %s::text::timestamptz"
MAY_HAVE_TENANTS = "pg_relation_size(to_regclass('queen.tenancy')) is distinct from 0"
REFUSE_TENANTS = f"""do $$ begin if {MAY_HAVE_TENANTS} then
    raise 'Queen has tenants, so tx must return the rows, as tuples or dicts'; end if; end $$"""


@dataclass(frozen=True)
class Add:
    """A call of one of Queen's SQL functions."""

    function: str
    parameters: str
    values: tuple[object, ...]
    rows: str = ""  # A `from` clause. The function is called for each of its rows.

    def query(self) -> str:
        return f"select count({self.function}({self.parameters})) {self.rows}"

    def unless_tenants_query(self) -> str:
        """With tenants, it adds nothing, and tells whether the role may add for any tenant."""
        return f"""select case
            when {MAY_HAVE_TENANTS} then case
                when has_function_privilege('{self.function}_as'::regproc, 'execute') then 'granted'
                else 'ungranted' end
            when ({self.query()}) > 0 then 'added' end as outcome"""

    def for_tenant(self, tenant: str) -> Add:
        return replace(
            self,
            function=f"{self.function}_as",
            parameters=f"%s::text::uuid, {self.parameters}",
            values=(tenant, *self.values),
        )


def push_of(item: dict[str, Any]) -> Add:
    """Adds one job by queue name."""
    queue = item["queue"]
    payload = to_json(item["payload"])
    id_and_time = item["transactionId"], item.get("delaySeconds"), item.get("deliverAt")
    if "flow" in item:
        values = (queue, payload, to_json(item["flow"]), *id_and_time)
        return Add("queen.push_flow", f"%s::text, %s::text, %s::jsonb, {ID_AND_TIME}", values)
    parameters = f"%s::text, %s::text, %s::text, {ID_AND_TIME}"
    if "uniqueKey" in item:
        values = (queue, item["uniqueKey"], payload, *id_and_time)
        return Add("queen.push_unique", parameters, values)
    partition = None
    return Add("queen.push", parameters, (queue, partition, payload, *id_and_time))


def add_of(queue: str, items: list[dict[str, Any]]) -> Add:
    """Adds the jobs of a task."""
    jobs = []
    for item in items:
        options = {name: item[name] for name in item if name not in ("queue", "payload")}
        jobs.append([to_json(item["payload"]), {**options, "jobQueue": True}])
    rows = "from jsonb_array_elements(%s::text::jsonb) as job"
    return Add("queen.add", "%s::text, job->>0, job->1", (queue, to_json(jobs)), rows)


async def add_for_caller(core: Core, tx: object, add: Add, async_form: str) -> Caller | None:
    """Returns the caller if the broker was asked for its tenant.

    `async_form` names the call to use if a blocking client gets an async connection.
    """

    async def run(target: object, query: str, values: tuple[object, ...]) -> object:
        result = execute(target, query, values)
        if not inspect.isawaitable(result):
            return result
        if core.broker.blocks:
            if inspect.iscoroutine(result):
                result.close()
            raise TypeError(f"an async connection needs {async_form}")
        return await result

    with reader_of(tx) as reader:
        result = await run(reader, add.unless_tenants_query(), add.values)
        outcome = await _outcome_of(reader if result is None else result)
    if outcome == "added":
        return None
    if outcome not in ("granted", "ungranted"):
        await run(tx, REFUSE_TENANTS, ())
        return None

    caller = await core.callers.current()
    tenant = await tenant_of(caller.broker) or DEFAULT_TENANT
    if tenant != DEFAULT_TENANT:
        add = add.for_tenant(tenant)
        if outcome == "ungranted":
            raise RuntimeError(
                f"the database role may not add jobs for the tenant {tenant}; "
                f"run: grant execute on function {add.function} to ROLE"
            )
    await run(tx, add.query(), add.values)
    return caller


async def tenant_of(broker: Broker) -> str | None:
    """Returns None if the host has no tenants.

    The answer is never kept, because `intercept` or a proxy may choose a tenant for each call.
    """
    refusal = "Queen has tenants, so an add in a transaction must ask the broker for its tenant"
    try:
        caller = await broker.request("GET", "whoami", seconds=TENANT_LOOKUP_SECONDS)
    except OSError as error:
        raise OSError(f"{refusal}: {error}") from error
    match caller:
        case {"tenant": str() | None as tenant}:
            return tenant
    raise RuntimeError(f"{refusal}: the answer names no tenant")


async def _outcome_of(rows: object) -> object:
    """Returns None if the application's row factory cannot build the row."""
    with suppress(TypeError, ValueError, LookupError, AttributeError):
        return await value_of(rows)
    return None
