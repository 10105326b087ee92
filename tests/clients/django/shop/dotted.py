"""A task that workers get through `import shop.dotted`, which binds only the package's name."""
from django.tasks import task


@task
def dotted():
    pass
