"""The worker's rules about time and failed requests. It is the twin of tests/libraries/worker_rules.test.mjs."""
import asyncio
import unittest

from queen_jobs import JobPostponed, Jobs
from scripted_worker import ScriptedCase, refuse

QUICK = {"seconds": 0.01}
LONG = {"seconds": 100}


class Acks(ScriptedCase):
    def test_are_repeated_for_a_lease_without_asking_for_jobs_again(self):
        self.routes["ack"] = refuse(503)
        self.add("a", QUICK)
        self.start()
        self.wait(59)
        self.assertFalse(self.worker.healthy())
        self.assertEqual(len(self.log), 1)

        self.wait(7)
        self.assertTrue(self.worker.healthy())
        self.assertEqual(self.logged("The ack of the job a of mail failed"), 1)
        self.assertEqual(sum("next" in body for body in self.sent["ack"]), 1)

    def test_are_repeated_alone_for_a_lease_after_timeout(self):
        self.check_unfinished("timeout: not applied")

    def test_are_repeated_alone_for_a_lease_after_outcome_unknown(self):
        self.check_unfinished("outcome_unknown: send it again")

    def check_unfinished(self, error):
        errors = {"refused": "invalid or expired lease", "slow": error, "stuck": error}
        sent = []

        def ack(body):
            ids = [each["transactionId"] for each in body["acknowledgments"]]
            sent.extend(ids)
            results = [{"success": id not in errors, "error": errors.get(id)} for id in ids]
            return {"results": results} if "next" in body else results

        self.routes["ack"] = ack
        for id in "done", "slow", "refused", "stuck":
            self.add(id, QUICK)
        self.start()
        self.wait(10)
        del errors["slow"]
        self.wait(49)
        self.assertEqual([sent.count("done"), sent.count("refused")], [1, 1])
        self.assertTrue(1 < sent.count("slow") < sent.count("stuck"))
        self.assertFalse(self.worker.healthy())

        self.wait(7)
        self.assertTrue(self.worker.healthy())
        self.assertEqual([self.logged(f"job {id} of mail failed") for id in ("slow", "refused", "stuck")], [0, 1, 1])
        self.assertEqual(sum("next" in body for body in self.sent["ack"]), 1)

    def test_lose_only_the_result_that_the_broker_refuses(self):
        stored = []

        def ack(body):
            results = [each.get("result") for each in body["acknowledgments"]]
            if "large" in results:
                return refuse(413)(body)
            stored.extend(results)
            return self.accept(body)

        self.routes["ack"] = ack
        self.add("a", QUICK | {"result": "large"})
        self.add("b", QUICK | {"result": "small"})
        self.start()
        self.wait(1)
        self.assertCountEqual(stored, [None, "small"])
        self.assertEqual(self.logged("The result of a job was not stored"), 1)

    def test_let_an_ordered_partition_go_on_only_while_its_lease_is_kept(self):
        result = {"error": "refused"}
        self.routes["ack"] = lambda body: {"results": [result]}
        self.start()
        for success, released, starts in (True, False, 2), (True, True, 1), (False, False, 1):
            result.update(success=success, leaseReleased=released)
            self.started.clear()
            for id in "ab":
                self.add(id, QUICK, partitionId="shared")
            self.wait(2)
            self.assertEqual(len(self.started), starts)
            self.assertEqual(self.sent["pop"][-1]["queues"][0]["batch"], 10, "all slots are free again")


class Leases(ScriptedCase):
    def test_run_out_a_minute_after_the_sending_of_the_last_good_renewal(self):
        self.routes["lease"] = lambda body: asyncio.sleep(4, {"success": True})
        self.add("a", LONG)
        self.start()
        self.wait(15)
        self.routes["lease"] = refuse(503)
        self.wait(54)
        self.assertEqual((self.stopped_ids(), self.worker.healthy()), ([], False))

        self.wait(2)
        self.assertEqual((self.stopped_ids(), self.logged("has lost its lease")), (["a"], 1))
        self.wait(30)
        self.assertEqual(self.acks(), ["a retry"])

    def test_ignore_the_failure_of_a_renewal_that_a_later_one_has_overtaken(self):
        renew = self.routes["lease"]
        self.routes["lease"] = refuse(503, after_seconds=15)
        self.add("a", LONG)
        self.start()
        self.wait(11)
        self.routes["lease"] = renew
        self.wait(15)
        self.assertTrue(self.worker.healthy())

    def test_stop_a_cancelled_job_in_silence_and_no_other(self):
        self.routes["lease"] = lambda body: {"success": True, "jobs": ["kept"]}
        self.routes["jobs"] = lambda body: {"state": "cancelled"}
        self.add("kept", LONG)
        self.add("cancelled", LONG)
        self.add("ordered", LONG, partition="named")
        self.start()
        self.wait(11)
        self.assertEqual((self.stopped_ids(), self.log), (["cancelled"], []))

    def test_a_refusal_stops_the_jobs_and_logs_each_once(self):
        self.routes["lease"] = lambda body: {"success": False}
        for id in "ab":
            self.add(id, LONG)
        self.start()
        self.wait(31)
        self.assertEqual((self.stopped_ids(), self.logged("has lost its lease")), (["a", "b"], 2))
        self.assertTrue(self.worker.healthy())


class Heartbeats(ScriptedCase):
    def test_are_sent_every_ten_seconds_within_two_of_a_change_and_at_the_end(self):
        self.start()
        self.wait(25)
        self.add("a", LONG)
        self.wait(2)
        self.assertEqual([body["running"] for body in self.sent["workers"]], [0, 0, 0, 1])
        self.stop()
        self.assertEqual(self.sent["workers"][-1]["state"], "stopped")

    def test_have_five_quick_tries_and_take_only_a_server_error_for_an_outage(self):
        self.routes["workers"] = refuse(503)
        self.start()
        self.wait(17)
        self.assertEqual((len(self.sent["workers"]), self.worker.healthy()), (5, False))
        self.routes["workers"] = refuse(403)
        self.wait(4)
        self.assertEqual((len(self.sent["workers"]), self.worker.healthy()), (6, True))


class Suspects(ScriptedCase):
    def test_pause_fetching_for_five_seconds_and_keep_other_expired_jobs_away(self):
        self.add("suspect", LONG, leaseExpiries=2)
        self.start()
        self.wait(1)
        self.add("expired", QUICK, leaseExpiries=1)
        self.add("fresh", QUICK)
        self.wait(3)
        self.assertEqual(len(self.ready), 2)

        self.wait(2)
        self.assertEqual(self.acks(), ["expired retry", "fresh completed"])
        self.assertEqual(self.sent["ack"][0]["acknowledgments"][0]["delaySeconds"], 3)

    def test_leave_five_seconds_to_other_jobs_after_five_of_pauses(self):
        for id in "abc":
            self.add(id, {"seconds": 3}, leaseExpiries=2)
        self.start(concurrency=1)
        self.wait(13)
        self.add("d", QUICK, leaseExpiries=2)
        self.wait(1)
        self.assertEqual(self.acks(), ["a completed", "b completed", "c retry", "d completed"])

    def test_do_not_join_a_job_with_an_expired_lease(self):
        self.add("expired", LONG, leaseExpiries=1)
        self.add("suspect", QUICK, leaseExpiries=2)
        self.start()
        self.wait(1)
        self.assertEqual(self.acks(), ["suspect retry"])


class Slots(ScriptedCase):
    def test_hold_at_most_8_mib_of_jobs_ahead_for_as_long_as_they_come(self):
        waiting = []

        async def slow_ack(body):
            await asyncio.sleep(0.04)
            answer = self.accept(body)
            waiting.append(120 - len(self.ready) - len(self.started))
            return answer

        self.routes["ack"] = slow_ack
        for number in range(120):
            self.add(str(number), QUICK | {"text": str(number).ljust(1 << 19)})
        self.start(concurrency=2)
        self.wait(10)
        self.assertEqual(len(self.started), 120)
        self.assertLessEqual(max(waiting), 16 + 2, waiting)
        self.assertGreater(max(waiting[-15:]), 2, waiting)

    def test_the_worker_says_once_that_it_is_stuck_and_once_that_it_no_longer_is(self):
        def report():
            return self.worker.healthy(), self.sent["workers"][-1]["queues"][0].get("stuck")

        self.add("hung", LONG)
        self.add("cleaning up", {"seconds": 1.5})
        self.start(concurrency=2, timeout_seconds=1)
        self.wait(10)
        self.assertEqual((*report(), self.logged("is stuck")), (True, False, 0))

        self.add("also hung", LONG)
        self.wait(10)
        self.assertEqual(report(), (False, True))

        self.wait(85)
        self.assertEqual(report(), (True, False))
        self.assertEqual((self.logged("is stuck"), self.logged("jobs of mail again")), (1, 1))


class Timeouts(ScriptedCase):
    def test_come_on_time_between_two_checks(self):
        self.add("a", LONG)
        self.start(timeout_seconds=2.03)
        self.wait(2.02)
        self.assertEqual(self.acks(), [])
        self.wait(0.03)
        self.assertEqual(self.acks(), ["a failed"])


class UnstartedJobs(ScriptedCase):
    def unstarted(self):
        acks = [ack for body in self.sent["ack"] for ack in body["acknowledgments"]]
        return sorted(ack["transactionId"] for ack in acks if ack.get("unstarted"))

    def prefetch_behind_a_long_job(self, payload=LONG, **options):
        for number in range(100):
            self.add(str(number), {"seconds": 0})
        self.add("long", payload)
        for id in "ab":
            self.add(id, QUICK)
        self.start(concurrency=1, **options)
        self.wait(0.3)
        self.assertEqual((self.started[-1].id, self.ready, self.unstarted()), ("long", [], []))

    def test_are_marked_after_a_second_without_a_slot(self):
        self.prefetch_behind_a_long_job()
        self.wait(1)
        self.assertEqual(self.unstarted(), ["a", "b"])

    def test_are_marked_at_a_stop_unlike_a_job_that_has_started(self):
        self.prefetch_behind_a_long_job()
        self.stop()
        self.assertIn("long retry", self.acks())
        self.assertEqual(self.unstarted(), ["a", "b"])

    def test_are_marked_and_leave_the_local_queue_when_they_lose_their_lease(self):
        self.routes["lease"] = lambda body: {"success": True, "jobs": ["long"]}
        self.prefetch_behind_a_long_job({"seconds": 0.7}, lease_seconds=3)
        self.wait(0.3)
        self.assertEqual(self.unstarted(), ["a", "b"])
        self.add("c", QUICK)
        self.wait(2)
        self.assertEqual(self.acks()[-2:], ["long completed", "c completed"])

    def test_are_marked_if_they_must_run_apart_from_another(self):
        self.add("expired", LONG, leaseExpiries=1)
        self.add("suspect", QUICK, leaseExpiries=2)
        self.start()
        self.wait(1)
        self.assertEqual(self.unstarted(), ["suspect"])


class Around(unittest.TestCase):
    def test_can_tell_a_postponement_from_an_error(self):
        jobs = Jobs()
        postponed = []

        @jobs.task("mail")
        def mail(payload, job):
            if job.attempt == 1:
                job.postpone(60)

        def around(job, run):
            try:
                run()
            except JobPostponed:
                postponed.append(job.id)

        with jobs.fake() as fake:
            id = mail.add(1)
            fake.run([mail], around=around)
        self.assertEqual(postponed, [id])
