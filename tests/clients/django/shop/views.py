"""Tasks that only the URLs import, and a receiver that prints each signal."""
import os
import threading

from django.db import connection, transaction
from django.dispatch import receiver
from django.tasks import task
from django.tasks.signals import task_finished, task_started
from queen_jobs import PermanentError

from . import indirect  # noqa: F401
from .models import Order
from .tasks import place

urlpatterns = []


@receiver([task_started, task_finished])
def show(task_result, **kwargs):
    os.write(1, f"signal {task_result.id} {task_result.status}\n".encode())


@task(takes_context=True)
async def count(context, *, total):
    await context.job.progress(1)
    return [await Order.objects.filter(total=total).acount(), context.task_result.id, threading.current_thread().name]


@task(takes_context=True)
def place_and_crash(context, total):
    place.call(context, total)
    if context.attempt == 1:
        os._exit(1)


@task(takes_context=True)
def commit_steps(context, steps):
    answers = []
    for step in steps:
        with transaction.atomic():
            answers.append(context.job.once(connection, step))
    return answers


@task
def query(sql):
    connection.cursor().execute(sql)


@task
def fail(how):
    if how == "crash":
        os._exit(1)
    if how != "result":
        raise PermanentError(how) if how == "permanent" else KeyError(how)
    return {1}
