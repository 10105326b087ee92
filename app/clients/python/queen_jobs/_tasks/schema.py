"""Converts between a pydantic model and a job's JSON. It never imports pydantic.

A field that the JSON lacks is unset in the handler's model. So the JSON omits each unset field
that the worker can do without. The producer finds those by reading its own JSON back.
"""

import inspect
import json
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from .._http.encoding import to_json
from .models import Default, ModelCopy, defaults_of


class Schema:
    def __init__(self, model: Any) -> None:
        if not hasattr(model, "model_validate_json"):
            raise TypeError(f"schema must be a model of pydantic 2, not {model!r:.100}")
        self._model = model
        parameters = inspect.signature(model.model_validate_json).parameters
        self._options = {"by_name": True} if "by_name" in parameters else {}  # From pydantic 2.11.

    def load(self, data: object) -> Any:
        """A strict model takes a date as a string only from JSON text."""
        return self._parse(to_json(data))

    def dump(self, payload: object) -> object:
        """Returns JSON from which the worker gets the same values, or raises a ValueError."""
        given = self._model.model_validate(payload)
        return json.loads(_Writer(given, self._parse).write())

    def _parse(self, text: str) -> Any:
        return self._model.model_validate_json(text, **self._options)


class _Writer:
    """Finds the JSON for one model."""

    def __init__(self, given: Any, parse: Callable[[str], Any]) -> None:
        self._parse = parse
        self._expected = ModelCopy(given, comparable=True)
        self._draft = ModelCopy(given)
        self._defaults = [(model, list(defaults_of(model))) for model in self._draft.models]

    def write(self) -> str:
        every_default = [default for _, defaults in self._defaults for default in defaults]
        distinct = list(dict.fromkeys(every_default))
        with suppress(Exception):  # A validator that misses a field may raise anything.
            return self._write_without(set(distinct))

        # Some are needed. Literals are omitted last, so that a union keeps its tag and no more.
        others = [default for default in distinct if not default.is_literal]
        literals = [default for default in distinct if default.is_literal]
        omitted = set(others) if self._can_omit(set(others)) else set()
        for default in others + literals:
            if default not in omitted and self._can_omit(omitted | {default}):
                omitted.add(default)
        return self._write_without(omitted)

    def _can_omit(self, omitted: set[Default]) -> bool:
        try:
            self._write_without(omitted)
        except Exception:
            return False
        return True

    def _write_without(self, omitted: set[Default]) -> str:
        """The JSON has aliases, unless the model can only write them."""
        for model, defaults in self._defaults:
            written = model.model_fields_set
            written.update(type(model).model_fields)
            written.difference_update(default.name for default in defaults if default in omitted)

        with_same_values = []
        refusals = []
        for by_alias in True, False:
            text: str = self._draft.root.model_dump_json(
                by_alias=by_alias, exclude_unset=bool(omitted), round_trip=True, warnings=False
            )
            try:
                loaded = self._read_back(text)
            except ValueError as error:
                refusals.append(error)
                continue
            if self._has_set_fields(loaded):
                return text
            with_same_values.append(text)
        if with_same_values:
            return with_same_values[0]  # The model itself excludes a field that was set.
        raise refusals[0]

    def _read_back(self, text: str) -> ModelCopy:
        loaded = ModelCopy(self._parse(text), comparable=True)
        values = dict(loaded.root)
        for name, value in self._expected.root:
            if values.get(name) != value:
                raise ValueError(
                    f"{type(loaded.root).__name__}.{name} changes on its way through JSON, "
                    "so the job would get another value"
                )
        return loaded

    def _has_set_fields(self, loaded: ModelCopy) -> bool:
        """Equal values do not show that a field was lost which had been set to its default."""
        pairs = zip(self._expected.models, loaded.models, strict=False)
        return all(ours.model_fields_set <= theirs.model_fields_set for ours, theirs in pairs)
