// How the Node client checks arguments and payloads. No broker runs.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FakeJobs, PermanentError } from '../../app/clients/node/index.mjs';
import { scriptedClient } from './scripted_client.mjs';

const BAD_ADD_OPTIONS = [
    [{ id: 7 }, /id must be a string/],
    [{ id: '..' }, /cannot be empty, "." or ".."/],
    [{ delaySeconds: NaN }, /delaySeconds must be a finite number/],
    [{ runAt: '2030-01-01' }, /runAt must be a valid Date/],
    [{ runAt: new Date(0), delaySeconds: 0 }, /delaySeconds or runAt, not both/],
    [{ flow: { key: 7 } }, /flow.key must be a string/],
    [{ flow: { key: 'a', cooldownSeconds: NaN } }, /must be finite numbers/],
    [{ flow: { key: 'a', after: 'done' } }, /flow.after must be/],
    [{ flow: { key: 'a' }, uniqueKey: 'b' }, /flow or uniqueKey, not both/],
];

describe('a bad argument', () => {
    it('of an add is refused before any request', async (t) => {
        const { jobs, requests } = scriptedClient(t);
        for (const [options, message] of BAD_ADD_OPTIONS) {
            await assert.rejects(jobs.add('mail', 1, options), message);
            await assert.rejects(jobs.define('mail').add(1, options), message);
        }
        assert.deepEqual(requests, []);
    });

    it('that JSON would lose is refused by every call with a payload', async (t) => {
        const { jobs, requests } = scriptedClient(t);
        const payload = { to: new Set(['ada']), total: NaN };
        const tx = { query: () => assert.fail('no statement is sent') };
        const hourly = { cron: '0 * * * *' };
        const mail = jobs.define('mail');
        for (const call of [
            () => jobs.add('mail', payload),
            () => jobs.addMany('mail', [{ payload }]),
            () => jobs.addInTransaction(tx, 'mail', payload),
            () => jobs.debounce('mail', 'key', payload, { delaySeconds: 1 }),
            () => jobs.schedule('mail', 'key', payload, hourly),
            () => jobs.define('report', { schedules: { key: { ...hourly, payload } } }),
            () => mail.add(payload),
            () => mail.add(payload, { tx }),
            () => mail.addMany([{ payload }]),
            () => mail.debounce('key', payload, { delaySeconds: 1 }),
            () => mail.schedule('key', payload, hourly),
            () => new FakeJobs().add('mail', payload),
        ]) {
            const refusal = { name: 'TypeError', message: /"to" of a job is a Set/ };
            await assert.rejects(async () => call(), refusal, String(call));
        }
        assert.deepEqual(requests, []);
    });

    it('of another call is refused before any request', async (t) => {
        const { jobs, requests } = scriptedClient(t);
        const mail = jobs.define('mail');
        const handlers = [mail.handle(() => {})];
        await assert.rejects(mail.addMany([{ to: 'ada' }]), /must be an object with a payload/);
        await assert.rejects(mail.addMany([], { headers: new Map() }), /headers must be an object/);
        await assert.rejects(mail.move('a', {}), /delaySeconds or runAt is required/);
        await assert.rejects(mail.retry(Promise.resolve('a')), /await add/);
        await assert.rejects(mail.wait('a', NaN), /seconds must be a number/);
        assert.throws(
            () => jobs.define('mail', { retryLimit: Infinity }),
            /must be a finite number/,
        );
        assert.throws(() => jobs.work({ mail: undefined }), /a function for each queue/);
        assert.throws(() => jobs.work(handlers, 5), /options must be an object/);
        assert.throws(() => jobs.work(handlers, { around: true }), /around must be a function/);
        assert.throws(() => jobs.work(handlers, { onError: true }), /onError must be a function/);
        assert.throws(() => jobs.work(handlers, { logger: {} }), /logger must have a method warn/);
        assert.deepEqual(requests, []);
    });

    it('that a release accepted causes a warning', async (t) => {
        const { jobs, answers, warnings } = scriptedClient(t, { baseUrl: 'http://queen.invalid' });
        answers.jobs = () => ({});
        await jobs.get('mail', { id: 'a' });
        assert.match(warnings[0], /new Jobs\(\) ignores all but/);
        assert.match(warnings[1], /id must be a string, not \[object Object\]/);
    });
});

it('headers are accepted up to their limits, and no further', async () => {
    const mail = new FakeJobs().define('mail');
    const many = (length) => Object.fromEntries(Array.from({ length }, (_, n) => [`h${n}`, '']));
    await mail.add(1, { headers: many(64) });
    await assert.rejects(mail.add(1, { headers: many(65) }), /64 headers/);
    await mail.add(1, { headers: { ab: 'é'.repeat(4095) } });
    await assert.rejects(mail.add(1, { headers: { abc: 'é'.repeat(4095) } }), /8192 bytes/);
});

describe('a schema', () => {
    const issues = [{ message: 'too short', path: ['to', { key: 0 }] }, { message: 'not a text' }];
    const toLength = (value) => (typeof value === 'string' ? { value: value.length } : { issues });

    for (const [kind, validate] of [
        ['plain', toLength],
        ['async', async (value) => toLength(value)],
    ]) {
        it(`that is ${kind} checks each payload when it is added and when it runs`, async () => {
            const jobs = new FakeJobs();
            const mail = jobs.define('mail', { schema: { '~standard': { validate } } });
            const message =
                'the payload does not fit the schema of mail: to.0: too short; not a text';
            await assert.rejects(mail.add(1), { name: 'TypeError', message, issues });

            await mail.add('abc');
            await jobs.add('mail', 1);
            await assert.rejects(jobs.run([mail.handle((length) => length)]), PermanentError);
            const [good, bad] = jobs.added(mail);
            assert.deepEqual([good.payload, good.result, bad.state], ['abc', 3, 'dead']);
        });
    }
});

it('a subclass of PermanentError matches only its own errors', () => {
    class Bounced extends PermanentError {}
    assert.equal(new Bounced() instanceof PermanentError, true);
    assert.equal(new Bounced() instanceof Bounced, true);
    assert.equal(new PermanentError() instanceof Bounced, false);
});
