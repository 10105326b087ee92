"""What a handler gets of a pydantic model: its unset fields, its defaults and its times."""
import itertools
import uuid
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Annotated, Literal, NamedTuple
from zoneinfo import ZoneInfo

from pydantic import BaseModel, ConfigDict, Discriminator, Field, RootModel, Tag, create_model, field_serializer, field_validator
from queen_jobs import FakeJobs
from task_case import TaskCase

BERLIN = ZoneInfo("Europe/Berlin")


class Patch(BaseModel):
    name: str = ""
    mail: str | None = None
    roles: list[str] = ["user"]
    tags: list[str] = Field(default_factory=list)
    limits: dict[str, int] = Field(default_factory=lambda: {"daily": 5})
    credit: Decimal = Field("0", validate_default=True)
    plan: Literal["free", "paid"] = "free"


class Cat(Patch):
    kind: Literal["cat"] = "cat"


class Dog(Patch):
    kind: Literal["dog"] = "dog"


class Label(BaseModel, frozen=True):
    text: str
    colour: str | None = None


@dataclass(frozen=True)
class Box:
    patch: Patch


class Pair(NamedTuple):
    patch: Patch
    count: int


def holding(kind, value):
    return create_model("Holder", value=(kind, ...))(value=value)


def changes(model):
    return model.model_dump(exclude_unset=True)


def received(model, before_run=lambda: None):
    jobs = FakeJobs()
    seen = []
    jobs.task("a", schema=type(model))(seen.append).add(model)
    before_run()
    jobs.run()
    return seen[0]


class UnsetFields(TaskCase):
    def assert_arrives_alike(self, model):
        before = changes(model)
        arrived = received(model)
        self.assertEqual((arrived, changes(arrived)), (model, before))
        self.assertEqual(changes(model), before)

    def test_with_a_worker(self):
        task = self.task(changes, schema=Patch)
        self.work(task)
        patch = Patch(name="Ada")
        ids = [task.add(patch), task.add({"name": "Ada"}), task.debounce("a", patch, delay_seconds=0)]
        for id in ids:
            self.assertEqual(self.result(task, id), {"name": "Ada"})
            self.assertEqual(changes(task.get(id)["payload"]), {"name": "Ada"})

    def test_in_schedules(self):
        self.jobs = FakeJobs()
        patch = Patch(name="Ada")
        task = self.task(schema=Patch, schedules={"a": {"every_seconds": 5, "payload": patch}})
        task.schedule("b", patch, every_seconds=5)
        self.jobs.run()
        self.assertEqual([each["payload"] for each in self.jobs.schedules()], [{"name": "Ada"}] * 2)

    def test_in_nested_models(self):
        patches = [Patch(name="Ada"), Patch(mail=None), Patch()]
        for kind, value in [
            (Patch, patches[0]),
            (list[Patch], patches),
            (dict[int, tuple[Patch, ...]], {1: patches}),
            (RootModel[list[Patch]], patches),
            (Box, Box(patches[0])),
            (Pair, Pair(patches[0], 1)),
        ]:
            with self.subTest(kind):
                self.assert_arrives_alike(holding(kind, value))
        [label] = received(holding(set[Label], {Label(text="a")})).value
        self.assertEqual(changes(label), {"text": "a"})
        self.assert_arrives_alike(create_model("Outer", patch=(Patch, Field(default_factory=Patch)))())

    def test_but_for_one_that_the_code_of_the_model_looks_up(self):
        def kind_of(pet):
            return pet["kind"] if isinstance(pet, dict) else pet.kind

        pets = Annotated[Cat, Tag("cat")] | Annotated[Dog, Tag("dog")]
        arrived = received(holding(Annotated[pets, Discriminator(kind_of)], Dog(name="Rex")))
        self.assertEqual(changes(arrived.value), {"name": "Rex", "kind": "dog"})

    def test_with_aliases_and_extra_fields(self):
        class Aliased(Patch):
            model_config = ConfigDict(extra="allow")
            phone: str | None = Field(None, alias="phoneNumber")

        class WritesAlias(Patch):
            phone: str | None = Field(None, serialization_alias="phoneNumber")

        for model in Aliased(), Aliased(phoneNumber=None, other=1), WritesAlias(), WritesAlias(phone=None):
            self.assert_arrives_alike(model)

    def test_a_union_keeps_only_its_tag(self):
        pets = list[Annotated[Cat | Dog, Field(discriminator="kind")]]
        arrived = received(holding(pets, [Cat(), Dog(name="Rex")]))
        self.assertEqual(changes(arrived), {"value": [{"kind": "cat"}, {"kind": "dog", "name": "Rex"}]})
        self.assertEqual(changes(received(holding(Cat | Dog, Dog()))), {"value": {"kind": "dog"}})
        self.assert_arrives_alike(Dog())

    def test_a_default_that_was_changed_in_place_arrives(self):
        patch = Patch()
        patch.roles.append("admin")
        patch.tags.append("new")
        arrived = received(holding(list[Patch], [patch, Patch()]))
        self.assertEqual(changes(arrived), {"value": [{"roles": ["user", "admin"], "tags": ["new"]}, {}]})

    def test_a_computed_default_keeps_the_value_of_the_producer(self):
        process = {"day": "Monday"}

        class Event(BaseModel):
            id: uuid.UUID = Field(default_factory=uuid.uuid4)
            day: str = Field(default_factory=lambda: process["day"])
            due: str | None = Field(None, validate_default=True)
            note: str | None = None

            @field_validator("due")
            @classmethod
            def fill_due(cls, due):
                return due or process["day"]

        model = create_model("Outer", event=(Event, Field(default_factory=Event)))()
        arrived = received(model, lambda: process.update(day="Tuesday"))
        self.assertEqual(changes(arrived.event), {"id": model.event.id, "day": "Monday", "due": "Monday"})


class Times(TaskCase):
    def test_a_repeated_or_skipped_hour_keeps_its_instant(self):
        for (month, day), fold in itertools.product([(10, 31), (3, 28)], [0, 1]):
            time = datetime(2027, month, day, 2, 30, tzinfo=BERLIN, fold=fold)
            inner = holding(datetime, time)
            arrived = [
                received(inner).value,
                received(holding(list[type(inner)], [inner])).value[0].value,
                *received(holding(set[datetime], {time})).value,
                *received(holding(dict[datetime, int], {time: 1})).value,
            ]
            self.assertEqual([each.isoformat() for each in arrived], [time.isoformat()] * 4)

    def test_a_time_that_would_become_the_other_one_is_refused(self):
        class Meeting(BaseModel):
            at: datetime

            @field_serializer("at")
            def forget_fold(self, at):
                return at.replace(fold=0)

        meeting = Meeting(at=datetime(2027, 10, 31, 2, 30, tzinfo=BERLIN, fold=1))
        self.assertRaisesRegex(ValueError, "Meeting.at changes", received, meeting)
