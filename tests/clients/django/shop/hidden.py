"""A task that no worker imports."""
from django.tasks import task


@task
def hidden():
    pass
