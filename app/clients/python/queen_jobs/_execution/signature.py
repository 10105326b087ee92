"""Decides how a handler is called, and whether it gets the job."""

import inspect
from annotationlib import Format
from collections.abc import Callable
from functools import partial
from inspect import Parameter
from types import MethodType
from weakref import WeakKeyDictionary

from .._errors import log

# An annotation may name a type that is imported only for a type checker, or defined later.
_signature = partial(inspect.signature, annotation_format=Format.FORWARDREF)
_takes_job: WeakKeyDictionary[Callable[..., object], bool] = WeakKeyDictionary()


def job_parameter(work: Callable[..., object]) -> Parameter | None:
    """A decorator's own parameters decide, unless the job would land in its *args."""
    try:
        own = _second(_signature(work, follow_wrapped=False))
        if not own or own.kind is not Parameter.VAR_POSITIONAL:
            return own
        inner = getattr(work, "__wrapped__", None)
        if inner and inspect.ismethod(work):
            return job_parameter(MethodType(inner, work.__self__))
        if inner:
            return job_parameter(inner)
        return _second(_signature(work))  # Looks into a partial or a callable object.
    except ValueError:  # Some built-in functions have no signature.
        return Parameter("args", Parameter.VAR_POSITIONAL)


def takes_job(work: Callable[..., object]) -> bool:
    """Reading a signature costs more than a short job."""
    try:
        verdict = _takes_job.get(work)
        if verdict is None:
            verdict = _takes_job.setdefault(work, bool(job_parameter(work)))
        return verdict
    except TypeError:  # It has no hash, or no weak reference.
        return bool(job_parameter(work))


def warn_of_lost_default(work: Callable[..., object], owner: str) -> None:
    second = job_parameter(work)
    if not second or second.default is Parameter.empty:
        return
    expects_job = second.name.strip("_") == "job" or "RunningJob" in str(second.annotation)
    if not expects_job:
        log.warning(
            "Queen warns: the handler of %s gets the job as its second parameter, %s; "
            "name that parameter job, or put * before it",
            owner,
            second.name,
        )


def names_job(function: Callable[..., object]) -> bool:
    """For a task. A decorator's own parameters decide, unless it passes keywords on."""
    if not callable(function):
        raise TypeError(f"a task needs a function, not {function!r:.100}")
    try:
        own = _signature(function, follow_wrapped=False)
        passes_on = any(each.kind is Parameter.VAR_KEYWORD for each in own.parameters.values())
        named = "job" in own.parameters
        if passes_on and not named:
            named = "job" in _signature(function).parameters
        keywords = {"job": None} if named else {}
        own.bind(None, **keywords)
    except ValueError:  # Some built-in functions have no signature.
        return False
    except TypeError as error:
        raise TypeError(
            f"a task's function must take the payload first, and may name a parameter job: {error}"
        ) from None
    return named


def is_async(function: object) -> bool:
    """Also looks into decorators, partials and callable objects."""
    if inspect.iscoroutinefunction(function):
        return True
    if inspect.iscoroutinefunction(type(function).__call__):
        return True
    inner = getattr(function, "__wrapped__", None)
    if not inner and isinstance(function, partial):
        inner = function.func
    return bool(inner) and is_async(inner)


def _second(signature: inspect.Signature) -> Parameter | None:
    """The parameter that a second positional argument would go to."""
    try:
        names = list(signature.bind_partial(None, None).arguments)
    except TypeError:
        return None
    return signature.parameters[names[-1]]
