"""Imports the modules in which a worker looks for tasks, and tells whether it would find one."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
import functools
import sys
import traceback
from collections.abc import Iterator
from importlib import import_module
from importlib.abc import InspectLoader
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
    top_package, _, _ = module.partition(".")
    reached: set[str] = set()
    while unread:
        name = unread.pop()
        reached.add(name)
        unread |= _imports_of(name, top_package) - reached - {"__main__"}
    return module in reached


def globals_of(module: str) -> dict[str, Any]:
    """Reads a loaded module without running any of its code."""
    return getattr(sys.modules.get(module), "__dict__", {})


def _imports_of(module: str, top_package: str) -> set[str]:
    """A package has each loaded submodule as a global, whoever has imported it.

    So a submodule within `top_package` counts only if the module's code names it.
    """
    members = dict(globals_of(module))
    is_within = f"{module}.".startswith(f"{top_package}.")
    has_submodules = is_within and "__path__" in members
    may_have_dotted_import = top_package in members
    names = _names_in_code_of(module) if has_submodules or may_have_dotted_import else set()
    imports = {name for name in names if name.startswith(f"{top_package}.")}
    for name, value in members.items():
        is_submodule = has_submodules and value is sys.modules.get(f"{module}.{name}")
        if name in names or not is_submodule:
            imports.add(_module_of(value))
    return imports


def _names_in_code_of(module: str) -> set[str]:
    """Those of its top level, including the modules in its import statements."""
    loader = globals_of(module).get("__loader__")
    code = loader.get_code(module) if isinstance(loader, InspectLoader) else None
    return set(code.co_names) if code else set()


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
