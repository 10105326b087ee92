"""The package's types as the annotations of FastAPI routes, with the jobs of a real broker."""

import asyncio
import threading

import httpx
from case import PATIENCE_SECONDS, until
from fastapi import FastAPI
from pydantic import BaseModel
from queen_jobs import Added, FlowStatus, Job, NewJob, NewTaskJob, PermanentError, TaskJob, TaskPage
from task_case import TaskCase


class Mail(BaseModel):
    to: str


def app_of(jobs, send):
    app = FastAPI()

    @app.post("/mails")
    def add_mail(job: NewTaskJob[Mail]) -> Added:
        return send.add_many([job])[0]

    @app.get("/mails")
    def list_mails() -> TaskPage[Mail]:
        return send.list()

    @app.get("/mails/{id}")
    def get_mail(id: str) -> TaskJob[Mail] | None:
        return send.get(id)

    @app.post("/jobs")
    def add_job(job: NewJob) -> Added:
        return jobs.add_many(send.name, [job])[0]

    @app.get("/jobs/{id}")
    def get_job(id: str) -> Job | None:
        return jobs.get(send.name, id)

    @app.get("/flows/{key}")
    def get_flow(key: str) -> FlowStatus:
        return jobs.flow(key)

    return app


class Routes(TaskCase):
    def setUp(self):
        super().setUp()
        self.finished = threading.Event()
        self.send = self.task(self.reach_state, schema=Mail, retry_limit=1, retry_delay=3_600_000)
        self.app = app_of(self.jobs, self.send)

    def tearDown(self):
        self.finished.set()

    def reach_state(self, mail):
        if mail.to == "running":
            self.finished.wait(10 * PATIENCE_SECONDS)
        if mail.to == "retrying":
            raise OSError
        if mail.to == "dead":
            raise PermanentError

    def request(self, method, path, body=None):
        async def send():
            transport = httpx.ASGITransport(self.app)
            async with httpx.AsyncClient(transport=transport, base_url="http://app") as client:
                return await client.request(method, path, json=body)

        return asyncio.run(send()).raise_for_status().json()

    def add(self, state, **options):
        job = {"id": state, "payload": {"to": state}, **options}
        self.assertEqual(self.request("POST", "/mails", job), [state, False])

    def check(self, state):
        until(lambda: self.send.get(state)["state"] == state)
        mail = self.request("GET", f"/mails/{state}")
        self.assertEqual((mail["state"], mail["payload"]), (state, {"to": state}))
        self.assertEqual(self.request("GET", f"/jobs/{state}")["data"], {"to": state})

    def test_returns_jobs_in_every_state(self):
        flow = {"key": self.send.name, "concurrency": 1}
        self.add("running", flow=flow)
        self.add("held", flow=flow)
        self.add("scheduled", delay_seconds=3600)
        for state in "ready", "retrying", "completed", "dead", "cancelled":
            self.add(state)
        self.send.cancel("cancelled")
        self.check("ready")

        self.work(self.send)
        for state in "running", "held", "scheduled", "retrying", "completed", "dead", "cancelled":
            self.check(state)
        listed = [job["id"] for job in self.request("GET", "/mails")["jobs"]]
        self.assertIn("running", listed)
        members = self.request("GET", f"/flows/{self.send.name}")["jobs"]
        self.assertCountEqual([job["id"] for job in members], ["running", "held"])
        self.assertIsNone(self.request("GET", "/mails/unknown"))

    def test_returns_a_payload_that_is_missing_or_fails_the_schema(self):
        self.add("ready")
        for payload in None, {"address": 7}:
            id, _ = self.request("POST", "/jobs", {"payload": payload})
            self.assertEqual(self.request("GET", f"/mails/{id}")["payload"], payload)

    def test_describes_the_payload_in_openapi(self):
        schemas = self.app.openapi()["components"]["schemas"]
        payload = schemas["TaskJob_Mail_"]["properties"]["payload"]
        self.assertIn({"$ref": "#/components/schemas/Mail"}, payload["anyOf"])
        self.assertEqual(schemas["NewTaskJob_Mail_"]["required"], ["payload"])
