"""Gives the app another label than "django"."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"
from django.apps import AppConfig


class QueenJobsConfig(AppConfig):
    name = "queen_jobs.django"
    label = "queen_jobs"
