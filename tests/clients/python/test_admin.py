"""Administration, and what each role may do."""
import httpx
import queen
from scenario import PAST, URL, Scenario, before_2, data, items, pick, unique


def only(rows, key, value):
    [row] = [row for row in rows if row[key] == value]
    return row


class Administration(Scenario):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.operator = self.connect("admin")
        self.admin = self.operator.admin

    async def test_a_queue_is_created_with_its_options_and_deleted_by_an_admin(self):
        outcomes = []

        async def note(outcome):
            outcomes.append(outcome)

        await self.queue().config({"lease_time": 17, "retry_limit": 9, "dedup_window_seconds": 5}).create().on_success(note)
        self.allowed_statuses |= {403, 404}
        await self.queue().delete().on_error(note)
        self.assertEqual((outcomes[0]["configured"], outcomes[1].response.status_code), (True, 403))
        options = (await self.admin.get_queue(self.name))["options"]
        self.assertEqual(pick(options, "leaseTime", "retryLimit", "dedupWindowSeconds"), [17, 9, 5])
        await self.operator.queue(self.name).delete()
        with self.assertRaises(httpx.HTTPStatusError) as raised:
            await self.admin.get_queue(self.name)
        self.assertEqual(raised.exception.response.status_code, 404)

    async def test_options_that_need_a_switch_warn_until_it_is_set(self):
        options = {"priority": 2, "max_size": 1, "retention_seconds": 600, "completed_retention_seconds": 600}
        await self.queue().config(options).create()
        self.expected_warnings = {
            "option retentionSeconds has no effect until retentionEnabled is true",
            "option completedRetentionSeconds has no effect until retentionEnabled is true",
        }
        await self.queue().config({**options, "retention_enabled": True}).create()
        self.assertNotIn("Queen-Warning", self.responses[-1].headers)

    async def test_listings_count_the_messages_of_a_queue(self):
        name, admin = self.name, self.admin
        await self.queue().namespace(name).task(name).create()
        await self.queue().partition("p").push(items("abc"))
        await self.complete(await self.take(self.queue(), 1))
        await admin.refresh_consumer_stats()
        queues = (await admin.list_queues(limit=1000))["queues"]
        rows = [
            only(queues, "name", name),
            only((await admin.get_namespaces())["namespaces"], "namespace", name),
            only((await admin.get_tasks())["tasks"], "task", name),
            only((await admin.get_queue_stats(namespace=name))["queues"], "name", name),
            only((await admin.get_queue_detail(name))["partitions"], "name", "p"),
        ]
        self.assertEqual([pick(row["messages"], "total", "pending") for row in rows], [[3, 2]] * 5)
        self.assertEqual((await admin.get_overview())["queues"], len(queues))
        self.assertEqual([pick(row, "name", "lastOffset") for row in (await admin.get_partitions(queue=name))["partitions"]], [["p", 2]])
        self.assertEqual(only((await admin.get_status(queue=name))["queues"], "name", name)["totalConsumed"], 1)
        self.assertEqual(sum(point["messages"] for point in (await admin.get_analytics(queue=name))["dataPoints"]), 3)
        self.assertEqual(data((await admin.list_messages(queue=name, status="pending"))["messages"]), ["c", "b"])

    async def test_health_and_metrics_describe_the_instance(self):
        await self.queue().push(items([1]))
        self.assertEqual(pick(await self.admin.health(), "status", "database"), ["healthy", "connected"])
        self.assertGreater((await self.admin.metrics())["messages"]["total"], 0)
        period = {"from": "2021-01-01T00:00:00.000000Z", "to": "2021-01-01T01:00:00.000000Z"}
        self.assertEqual(pick(await self.admin.get_system_metrics(**period), "timeRange", "replicas"), [period, []])
        self.assertEqual(pick(await self.admin.get_worker_metrics(**period), "timeRange", "timeSeries"), [period, []])

    async def test_a_dead_letter_is_inspected_and_then_retried_or_deleted(self):
        await self.queue().push([{"data": name, "transactionId": name} for name in ("retried", "deleted")])
        for _ in range(2):
            [message] = await self.take(self.queue(), 1)
            await self.client.ack(message, "dlq", {"error": "broken"})
        partition_id = message["partitionId"]
        found = await self.admin.get_message(partition_id, "retried")
        self.assertEqual(pick(found, "payload", "status", "errorMessage"), ["retried", "dead_letter", "broken"])
        await self.admin.retry_message(partition_id, "retried")
        await self.admin.delete_message(partition_id, "deleted")
        self.expected_warnings.add("only the dead letters were deleted: the message stays in the log until retention or a clear deletes it")
        self.assertEqual((await self.queue().dlq().get())["messages"], [])
        self.assertEqual(data(await self.queue().pop()), ["retried"])

    async def test_a_group_shows_its_lag_and_is_moved(self):
        group, admin = unique(), self.admin
        await self.queue().push(items("abc"))
        await self.complete(await self.take(self.group(group), 1), group)
        self.assertEqual(only(await admin.list_consumer_groups(), "name", group)["totalLag"], 2)
        self.assertEqual(only(await admin.get_lagging_consumers(0), "consumer_group", group)["offset_lag"], 2)
        self.assertEqual((await admin.get_consumer_group(group))[self.name]["partitions"][0]["offsetLag"], 2)
        await admin.seek_consumer_group(group, self.name, {"toEnd": True})
        await self.assert_drained(group)
        await admin.seek_consumer_group(group, self.name, {"timestamp": PAST})
        self.assertEqual(data(await self.take(self.group(group), 3)), ["a", "b", "c"])
        await self.operator.update_consumer_group_timestamp(group, PAST)
        self.expected_warnings.add("the new start time moves no cursor that exists; to move the group, "
                                   "seek it with POST /api/v1/consumer-groups/:group/queues/:queue/seek")
        self.assertEqual(only(await admin.list_consumer_groups(), "name", group)["subscriptionTimestamp"], "2020-01-01T00:00:00.000000Z")

    async def test_a_deleted_group_starts_again(self):
        group, other = unique(), unique()
        for name in (self.name, other):
            await self.queue(name).push(items([name]))
            await self.complete(await self.take(self.group(group, name), 1), group)
        await self.admin.delete_consumer_group_for_queue(group, other)
        self.assertEqual(list(await self.admin.get_consumer_group(group)), [self.name])
        await self.operator.delete_consumer_group(group)
        self.assertEqual(await self.admin.get_consumer_group(group), {})
        self.assertEqual(data(await self.take(self.group(group), 1)), [self.name])

    async def test_a_push_without_a_valid_token_stores_nothing(self):
        self.allowed_statuses.add(401)
        for token in (None, "not-a-token"):
            async with queen.Queen(URL, bearer_token=token) as stranger:
                with self.assertRaises(httpx.HTTPStatusError):
                    await stranger.queue(self.name).push(items([1]))
        self.assertEqual(await self.stored(), [])

    @before_2
    async def test_a_message_is_moved_to_the_dead_letters_and_a_partition_is_cleared(self):
        await self.queue().partition("kept").push([{"data": "moved", "transactionId": "moved"}, {"data": "kept"}])
        await self.queue().partition("cleared").push(items(["cleared"]))
        kept = only((await self.admin.get_partitions(queue=self.name))["partitions"], "name", "kept")
        await self.admin.move_message_to_dlq(kept["id"], "moved")
        await self.admin.clear_queue(self.name, "cleared")
        self.assertEqual(data((await self.queue().dlq().get())["messages"]), ["moved"])
        self.assertEqual(data(await self.queue().batch(10).partitions(2).pop()), ["kept"])

    @before_2
    async def test_push_maintenance_spools_messages_until_it_ends(self):
        self.addAsyncCleanup(self.admin.set_maintenance_mode, False)
        await self.admin.set_maintenance_mode(True)
        self.assertTrue((await self.admin.get_maintenance_mode())["maintenanceMode"])
        self.assertEqual((await self.queue().push({"data": 1}))[0]["status"], "buffered")
        await self.admin.set_maintenance_mode(False)
        self.assertEqual(data(await self.take(self.queue(), 1)), [1])

    @before_2
    async def test_pop_maintenance_holds_messages_back_until_it_ends(self):
        await self.queue().push({"data": 1})
        self.addAsyncCleanup(self.admin.set_pop_maintenance_mode, False)
        await self.admin.set_pop_maintenance_mode(True)
        self.assertTrue((await self.admin.get_pop_maintenance_mode())["popMaintenanceMode"])
        await self.assert_nothing_for(self.queue())
        await self.admin.set_pop_maintenance_mode(False)
        self.assertEqual(data(await self.take(self.queue(), 1)), [1])

    @before_2
    async def test_postgres_statistics_name_the_database(self):
        self.assertEqual((await self.admin.get_postgres_stats())["database"], "queen")
