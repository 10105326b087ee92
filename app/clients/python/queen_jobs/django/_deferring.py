"""Keeps the tenant of an enqueue whose job is sent only after the commit."""

from collections.abc import Callable
from contextvars import copy_context
from functools import partial

from .._client.outbox import tenant_of
from .._http.broker import Broker, complete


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
        if isinstance(current, str) and current != earlier:
            raise RuntimeError(
                f"the job was not sent: the commit's tenant is {current}, but the broker's answer "
                f"at the enqueue was {earlier}; commit before the tenant changes, or set DATABASE"
            )
        if isinstance(current, Exception) and isinstance(earlier, str):
            raise current
        send()

    return send_or_raise


def _tenant_or_error(broker: Broker) -> str | Exception | None:
    """A site without tenants must be able to enqueue although the question fails."""
    try:
        return complete(tenant_of(broker))
    except Exception as error:
        return error
