"""Imports the modules in which a worker looks for tasks, and tells whether it would find one."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import functools
import sys
import traceback
from collections.abc import Iterator
from importlib import import_module
from types import FunctionType, ModuleType
from typing import Any

from django.apps import apps
from django.conf import settings
from django.urls import URLResolver, get_resolver
from django.utils.module_loading import autodiscover_modules

from ._framework import DjangoTask


@functools.cache
def discover() -> None:
    autodiscover_modules("tasks")
    if _root_urls():
        import_module(_root_urls())


def is_in_worker_import() -> bool:
    """Whether the caller runs within an import that a starting worker also makes."""
    if not apps.ready:
        return True
    frames = [frame for frame, _ in traceback.walk_stack(None)]
    importing = {
        frame.f_globals.get("__name__") for frame in frames if frame.f_code.co_name == "<module>"
    }
    return not importing.isdisjoint(_entry_modules())


def worker_imports(module: str) -> bool:
    """Whether the globals of the worker's modules lead to this one, through any others.

    Python does not record who else imports a module that is already loaded.
    """
    discover()
    unread = _entry_modules()
    if _root_urls():
        unread.update(_url_modules(get_resolver()))
    reached: set[str] = set()
    while unread:
        name = unread.pop()
        reached.add(name)
        values = list(globals_of(name).values())
        unread |= {_module_of(value) for value in values} - reached - {"__main__"}
    return module in reached


def globals_of(module: str) -> dict[str, Any]:
    """Reads a loaded module without running any of its code."""
    return getattr(sys.modules.get(module), "__dict__", {})


def _root_urls() -> str:
    return getattr(settings, "ROOT_URLCONF", "")


def _entry_modules() -> set[str]:
    packages = [app.name for app in apps.get_app_configs()]
    modules = {f"{package}.{name}" for package in packages for name in ("models", "tasks")}
    return {*modules, _root_urls()}


def _url_modules(resolver: URLResolver) -> Iterator[str]:
    yield _module_of(resolver.urlconf_module)
    for pattern in resolver.url_patterns:
        if isinstance(pattern, URLResolver):
            yield from _url_modules(pattern)


def _module_of(value: Any) -> str:
    kind = type(value)  # isinstance would evaluate a lazy object.
    if kind is ModuleType:
        return str(value.__name__)
    if issubclass(kind, DjangoTask):
        return str(value.func.__module__)
    definition = value if issubclass(kind, type | FunctionType) else kind
    return str(getattr(definition, "__module__", ""))
