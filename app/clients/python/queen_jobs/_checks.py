"""Checks of arguments that every layer uses."""

from collections.abc import Mapping


def check_range(name: str, value: float, least: float, most: float) -> None:
    if not isinstance(value, (int, float)) or not least <= value <= most:
        raise ValueError(f"{name} must be a number from {least} to {most}")


def check_names(options: Mapping[str, object], kind: type, owner: str) -> None:
    """Refuses an option that is not a field of the TypedDict `kind`."""
    if not isinstance(options, Mapping):
        raise TypeError(f"the options of {owner} must be a dict")
    for name in options:
        if name not in kind.__annotations__:
            known = ", ".join(kind.__annotations__)
            raise TypeError(f"unknown option {name}; the options of {owner} are {known}")
