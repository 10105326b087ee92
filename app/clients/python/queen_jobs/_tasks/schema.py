"""Converts between a pydantic model and a job's JSON. It never imports pydantic."""

import inspect
import json
from typing import Any

from .._http.encoding import to_json


class Schema:
    def __init__(self, model: Any) -> None:
        if not hasattr(model, "model_validate_json"):
            raise TypeError(f"schema must be a model of pydantic 2, not {model!r:.100}")
        self._model = model
        self._names = (
            {"by_name": True}
            if "by_name" in inspect.signature(model.model_validate_json).parameters
            else {}
        )  # From 2.11.

    def load(self, data: object) -> Any:
        """A strict model takes a date as a string only from JSON text."""
        return self._model.model_validate_json(to_json(data), **self._names)

    def dump(self, payload: object) -> object:
        """Returns JSON from which the worker gets the same values. It has aliases, unless the model can only write them."""
        given, refusal = self._model.model_validate(payload), None
        for by_alias in True, False:
            text = given.model_dump_json(by_alias=by_alias, round_trip=True, warnings=False)
            try:
                loaded = dict(self._model.model_validate_json(text, **self._names))
            except ValueError as error:
                refusal = refusal or error
                continue
            if not (changed := [name for name, value in given if loaded.get(name) != value]):
                return json.loads(text)
            refusal = ValueError(
                f"{self._model.__name__}.{changed[0]} changes on its way through JSON, so the job would get another value"
            )
        assert refusal
        raise refusal
