// What the packages for jobs say to a newcomer's mistakes.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FakeJobs } from '../../app/clients/node/index.mjs';
import { run } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { useForms } from './libraries/forms.mjs';

describe('the library', { timeout: 900000 }, () => {
    const context = useQueen({ workers: 1 }), [node, python] = useForms(context);
    const runPython = (text) => run(python.command[0], ['-c', `from queen_jobs import *\n${text}`],
        { cwd: python.project, env: { ...process.env, QUEEN_URL: context.instance.url } });

    for (const form of [node, python]) describe(`in ${form.name}`, { concurrency: 4 }, () => {
        it('lists the members of a flow with the id that retry takes', async (t) => {
            const { call } = form.client(t), key = await form.queue(), id = await call('add', [key, 7], { flow: { key, concurrency: 1 }, delaySeconds: 3600 });
            const { jobs: [job] } = await call('flow', [key]);
            assert.deepEqual([job.id, job.payload, await call('retry', [job.queue, job.id])], [id, 7, true]);
        });

        it('names an id that is no string', async (t) => {
            const { call, says } = form.client(t, { FAKE: '1' }), args = ['q', { id: 'a' }], error = /\bid .*must be a string/;
            await assert.rejects(call('add', ['q', 1], { id: 7 }), error);
            await assert.rejects(call('retry', args), error);
            await assert.rejects(call('move', args, { delaySeconds: 1 }), error);
            for (const method of ['get', 'wait', 'cancel']) {
                if (form === node) assert.ok(!await call(method, args));
                else await assert.rejects(call(method, args), error);
            }
            if (form === node) await says('Queen warns: id must be a string');
        });

        it('names the job whose result is lost', async (t) => {
            const queue = await form.queue(), worker = form.worker(t, [queue]), ids = ['circularResult', 'deepResult'];
            await context.queen.post('/api/v1/push', { items: ids.map((id) => ({ queue, payload: id, transactionId: id })) });
            await worker.until(() => worker.err.match(/not stored.*\n/g)?.length === 2);
            for (const id of ids) assert.ok(worker.err.includes(`job ${id} of ${queue}`), worker.err);
        });

        it('throws in the fake for a result that is not JSON', async (t) => {
            const { call } = form.client(t, { FAKE: '1' });
            await call('add', ['q', 'circularResult'], { id: 'a' });
            await assert.rejects(call('run', ['q']), /job a of q/);
        });
    });

    it('throws in the fake for a result that JSON would empty', async () => {
        const jobs = new FakeJobs();
        await jobs.add('q', 1, { id: 'a' });
        await assert.rejects(jobs.run({ q: () => new Set([1]) }), /is a Set.*job a of q/);
    });

    it('logs no failure for a handler that a cancel interrupts', async (t) => {
        const queue = await node.queue(), { call } = node.client(t), worker = node.worker(t, [queue]), id = await call('add', [queue, 'endlessProgress']);
        await worker.says(id);
        await call('cancel', [queue, id]);
        worker.child.kill();
        await worker.ended;
        assert.equal(worker.err, '');
    });

    it('names the option that got a timedelta', () => runPython(`
import datetime, unittest
jobs, day = FakeJobs(), datetime.timedelta(1)
refuses = lambda name, *args, **options: unittest.TestCase().assertRaisesRegex(TypeError, name + " must be a number", *args, **options)
refuses("delay_seconds", jobs.add, "q", 1, delay_seconds=day)
refuses("cooldown_seconds", jobs.add, "q", 1, flow={"key": "k", "cooldown_seconds": day})
refuses("every_seconds", jobs.schedule, "q", "k", 1, every_seconds=day)
refuses("retry_delay", jobs.create_queue, "q", retry_delay=day)`));

    it('adds through objects shaped like those of SQLAlchemy and Django', () => runPython(`
import contextlib, sys
from types import SimpleNamespace as Stub
calls, added = [], Stub(fetchone=lambda: ["added"])
sys.modules["sqlalchemy"] = Stub(text=lambda sql: Stub(sql=sql))
Session = type("Session", (), {"__module__": "sqlalchemy.orm", "execute": lambda _, text, values: calls.append(values["p0"] * text.sql.count(":p0")) or added})
cursor = Stub(execute=lambda sql, values: calls.append(values[0]) or added)
Jobs().add_in_transaction(type("Subclass", (Session,), {})(), "a", 1)
Jobs().add_in_transaction(Stub(cursor=lambda: contextlib.nullcontext(cursor)), "b", 1)
assert calls == ["a", "b"], calls`));
});
