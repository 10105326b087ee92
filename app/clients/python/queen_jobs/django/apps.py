"""Gives the app another label than "django"."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
from django.apps import AppConfig


class QueenJobsConfig(AppConfig):
    """Django finds this when INSTALLED_APPS has "queen_jobs.django"."""

    name: str = "queen_jobs.django"
    label: str = "queen_jobs"
