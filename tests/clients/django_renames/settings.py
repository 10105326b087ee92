"""A site with three releases, which the variable RELEASE chooses. See shop/tasks.py."""
import os

SECRET_KEY = "test"
INSTALLED_APPS = ["shop", "queen_jobs.django"]
OPTIONS = {"QUEUE_PER_TASK": True}
TASKS = {"default": {"BACKEND": "queen_jobs.django.Backend", "QUEUES": ["default", "mail"], "OPTIONS": OPTIONS}}
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}}

if os.environ.get("SHARED"):
    OPTIONS.clear()
if os.environ["RELEASE"] == "listed":
    OPTIONS["TASK_OPTIONS"] = {"shop.tasks.reindex": {"former_names": ["shop.tasks.index"]}}
