"""The project that library_django.test.mjs completes with the blocks of docs/django.md."""
import os

from django.core.management import execute_from_command_line

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "config.settings")
execute_from_command_line()
