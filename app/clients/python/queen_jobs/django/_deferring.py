"""Keeps the tenant of an enqueue whose job is sent only after the commit."""

import time
from collections.abc import Callable
from contextvars import copy_context
from functools import partial
from weakref import WeakKeyDictionary

from .._client.outbox import tenant_of
from .._http.broker import Broker, complete

NO_TENANTS_SECONDS = 60  # A broker that has no tenants is not asked again for this long.

_no_tenants_until: WeakKeyDictionary[Broker, float] = WeakKeyDictionary()


def deferred(broker: Broker, send: Callable[[], None]) -> Callable[[], None]:
    """Returns a function that sends for the present caller's tenant, or raises.

    The copy of the context keeps a tenant that is in a context variable. One that is elsewhere,
    as in a thread's locals, can only be compared.
    """
    may_change_tenant = broker.has_token_function or not broker.share_adds
    if may_change_tenant:
        send = _for_same_tenant(broker, send)
    return partial(copy_context().run, send)


def _for_same_tenant(broker: Broker, send: Callable[[], None]) -> Callable[[], None]:
    earlier = _tenant_or_error(broker)
    if earlier is None:
        return send

    def send_or_raise() -> None:
        current = _tenant_or_error(broker)
        if isinstance(current, str) and isinstance(earlier, Exception):
            raise RuntimeError(
                "the job was not sent, because the broker did not name its tenant at the enqueue; "
                "set DATABASE, so that such an enqueue fails before the commit"
            ) from earlier
        if isinstance(current, str) and current != earlier:
            raise RuntimeError(
                f"the job was not sent: it was enqueued for the tenant {earlier}, but committed "
                f"for {current}; commit before the tenant changes, or set DATABASE"
            )
        if isinstance(current, Exception) and isinstance(earlier, str):
            raise current
        send()

    return send_or_raise


def _tenant_or_error(broker: Broker) -> str | Exception | None:
    """A site without tenants must be able to enqueue although the question fails."""
    if time.monotonic() < _no_tenants_until.get(broker, 0):
        return None
    try:
        tenant = complete(tenant_of(broker))
    except Exception as error:
        return error
    if tenant is None:
        _no_tenants_until[broker] = time.monotonic() + NO_TENANTS_SECONDS
    return tenant
