"""Decides whether a handler gets the job as its second argument."""
import inspect
from collections.abc import Callable
from inspect import Parameter
from types import MethodType

from ._errors import log


def job_parameter(work: Callable[..., object]) -> Parameter | None:
    """A decorator's own parameters decide, unless the job would land in its *args."""
    try:
        own = _second(inspect.signature(work, follow_wrapped=False))
        if not own or own.kind is not Parameter.VAR_POSITIONAL:
            return own
        if inner := getattr(work, "__wrapped__", None):
            return job_parameter(MethodType(inner, work.__self__) if inspect.ismethod(work) else inner)
        return _second(inspect.signature(work))  # Looks into a partial or a callable object.
    except ValueError:  # Some built-in functions have no signature.
        return Parameter("args", Parameter.VAR_POSITIONAL)


def warn_of_lost_default(work: Callable[..., object], owner: str) -> None:
    second = job_parameter(work)
    if second and second.default is not Parameter.empty and second.name.strip("_") != "job" and "RunningJob" not in str(second.annotation):
        log.warning("Queen warns: the handler of %s gets the job as its second parameter, %s; name that parameter job, or put * before it",
                    owner, second.name)


def _second(signature: inspect.Signature) -> Parameter | None:
    try:
        return signature.parameters[list(signature.bind_partial(None, None).arguments)[-1]]
    except TypeError:
        return None
