"""Looks into pydantic's models and the containers around them. It never imports pydantic."""

import copy
import dataclasses
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Iterator
from datetime import datetime, timezone
from types import FunctionType
from typing import Any, Literal, NamedTuple, get_origin

SCALARS = {str, int, float, bool, type(None)}
COLLECTIONS = (list, tuple, set, frozenset, deque)
CONSTANT_FACTORIES = (*SCALARS, *COLLECTIONS, bytes, dict, Counter, OrderedDict, defaultdict)


class Default(NamedTuple):
    """An unset field that a worker may be able to fill by itself."""

    model: type
    name: str
    is_literal: bool  # It may be the tag that chooses among the models of a union.
    is_changed: bool  # In place, or by a validator.


class ModelCopy:
    """A copy of a model and of all models inside it. It shares every other value.

    With `comparable`, each time has its UTC offset instead of its zone. Python holds a time in a
    repeated or skipped hour to be unequal to every time in another zone.
    """

    def __init__(self, model: Any, *, comparable: bool = False) -> None:
        self._comparable = comparable
        self.models: list[Any] = []
        self.root = self._copy(model)

    def _copy(self, value: Any) -> Any:
        kind = type(value)
        if kind in SCALARS:
            return value
        if _is_model(kind):
            return self._copy_model(value)
        if dataclasses.is_dataclass(kind):
            return self._copy_dataclass(value)
        if isinstance(value, dict):
            return self._copy_dict(value)
        if kind in COLLECTIONS:
            return kind(self._copy(each) for each in value)
        if isinstance(value, tuple) and hasattr(kind, "_make"):
            return kind._make(self._copy(each) for each in value)
        if self._comparable and isinstance(value, datetime):
            offset = value.utcoffset()
            return value if offset is None else value.replace(tzinfo=timezone(offset))
        return value

    def _copy_model(self, model: Any) -> Any:
        other = copy.copy(model)
        self.models.append(other)
        values = vars(other)
        for name in type(model).model_fields:
            if name in values:
                values[name] = self._copy(values[name])
        if other.model_extra:
            other.model_extra.update(self._copy_dict(other.model_extra))
        return other

    def _copy_dataclass(self, instance: Any) -> Any:
        other = copy.copy(instance)
        for field in dataclasses.fields(instance):
            if hasattr(instance, field.name):
                value = self._copy(getattr(instance, field.name))
                object.__setattr__(other, field.name, value)  # It may be frozen.
        return other

    def _copy_dict(self, entries: dict[Any, Any]) -> dict[Any, Any]:
        copies = {self._copy(key): self._copy(value) for key, value in entries.items()}
        if type(entries) is dict:
            return copies
        # A subclass may have a serializer of its own, so it stays unless it holds a copy.
        is_same = all(a is b for a, b in zip(entries.values(), copies.values(), strict=False))
        return entries if is_same else copies


def defaults_of(model: Any) -> Iterator[Default]:
    """The unset fields of a model, but for those whose value depends on the process or the time."""
    for name, field in type(model).model_fields.items():
        if name in model.model_fields_set or not _has_constant_default(field):
            continue
        default = field.default_factory() if field.default_factory else field.default
        is_changed = vars(model).get(name) != default
        if is_changed and default is None:
            continue  # A validator has computed it, as a factory would.
        is_literal = get_origin(field.annotation) is Literal
        yield Default(type(model), name, is_literal, is_changed)


def _is_model(kind: object) -> bool:
    return isinstance(kind, type) and hasattr(kind, "model_fields_set")


def _has_constant_default(field: Any) -> bool:
    """Calling a factory would not tell: `date.today` gives the same value twice."""
    factory = field.default_factory
    if factory is None:
        return not field.is_required()
    if _is_model(factory):
        return all(_has_constant_default(each) for each in factory.model_fields.values())
    if isinstance(factory, FunctionType):
        return _returns_literal(factory)
    return (get_origin(factory) or factory) in CONSTANT_FACTORIES


def _returns_literal(function: FunctionType) -> bool:
    """True for one such as `lambda: []`, which uses no name at all."""
    code = function.__code__
    has_inner_code = any(isinstance(constant, type(code)) for constant in code.co_consts)
    return not (code.co_names or code.co_freevars or code.co_varnames or has_inner_code)
