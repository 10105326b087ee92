// Schedules on one host: the routes, and what a tick is.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { addSchedules, changeSchedules, changeSchedulesSql } from '../../lib/internals/schedules.mjs';
import { lockPartitionsSql } from '../../lib/internals/log_locks.mjs';
import { assertError, TIME, unique, until, useQueen } from '../../lib/queen.mjs';
import { act, fired, makeDue, NEVER, past, PATIENCE_MS, put, schedulePath, show, storedIds, tryPut, untilSchedule } from '../../lib/schedules.mjs';

const c = useQueen();
const remove = (queue, key) => c.queen.request('DELETE', schedulePath(queue, key));
const waiting = { wait: true, timeout: PATIENCE_MS };
const seconds = (time) => Date.parse(time) / 1000;

async function pages(target) {
    const all = [];
    for (let after = ''; after !== null;) {
        const { json } = await c.queen.get(`${target}&after=${after}`);
        assert.equal(json.truncated, json.nextAfter !== null);
        all.push(json.schedules);
        after = json.nextAfter;
    }
    return all;
}

describe('schedules', { concurrency: true }, () => {
    it('PUT, GET and DELETE show a schedule and its next three times', async () => {
        const queue = unique(), key = 'reports/süd';
        const body = { cron: '30 4 29 feb *', timezone: 'Asia/Kolkata', payload: { a: 1 }, partition: 'p', headers: { a: 'b' } };
        const { created, changed, ...schedule } = await put(c.queen, queue, key, body);
        const { next, createdAt, updatedAt, ...rest } = schedule;
        assert.deepEqual([created, changed], [true, true]);
        assert.deepEqual(rest, { queue, key, ...body, everySeconds: null, producerSub: null, encrypted: false, lastFiredAt: null,
            overdueSince: null, attempts: 0, lastError: null });
        for (const time of [createdAt, updatedAt]) assert.match(time, TIME);
        const year = Number(next[0].slice(0, 4));
        assert.deepEqual(next, [0, 4, 8].map((later) => `${year + later}-02-28T23:00:00.000000Z`));
        assert.ok(next[0] > createdAt && year - Number(createdAt.slice(0, 4)) <= 4);
        assert.deepEqual((await c.queen.get(`/api/v1/schedules/${queue}/reports/s%C3%BCd`)).json, schedule);
        assert.equal((await put(c.queen, queue, key, { cron: '0 0 1 1 *', payload: null })).timezone, 'UTC');
        assert.deepEqual((await remove(queue, key)).json, { deleted: true, queue, key });
        assert.deepEqual((await remove(queue, key)).json, { deleted: false, queue, key });
        assertError(await c.queen.get(schedulePath(queue, key)), 404, /not found/);
    });

    it('one of many simultaneous first PUTs creates the schedule', async () => {
        for (const payloadOf of [() => 0, (i) => i]) {
            const queue = unique();
            const answers = await Promise.all(Array.from({ length: 20 }, (_, i) => put(c.queen, queue, 'k', { everySeconds: NEVER, payload: payloadOf(i) })));
            assert.equal(answers.filter((answer) => answer.created).length, 1);
            assert.equal(answers.filter((answer) => answer.changed).length, payloadOf(19) + 1);
        }
    });

    it('bad input names its field and leaves the schedule as it was', async () => {
        const queue = unique();
        await put(c.queen, queue, 'k');
        const before = await show(c.queen, queue, 'k');
        for (const [fields, status, text] of [
            [{}, 400, /cron or everySeconds/], [{ cron: '* * * * *', everySeconds: 1 }, 400, /not both/],
            [{ cron: '61 * * * *' }, 400, /^cron: minute: "61"/], [{ cron: '0 0 30 2 *' }, 400, /^cron: day of month.*never fires/],
            [{ cron: '' }, 400, /^cron: expected 5 fields/], [{ cron: 5 }, 400, /cron/],
            ...['Mars/Olympus', '', 'Europe', 'Europe/../UTC', 'localtime', 'zone.tab', 'Right/UTC'].map((timezone) => [{ cron: '* * * * *', timezone }, 400, /^timezone/]),
            ...[0, -1, 1.5, NEVER + 1, 'x'].map((everySeconds) => [{ everySeconds }, 400, /everySeconds/]),
            [{ everySeconds: 1, payload: undefined }, 400, /^payload is required/], [{ everySeconds: 1, partition: '' }, 400, /^partition/],
            [{ everySeconds: 1, payload: 'x'.repeat(1 << 20) }, 413, /^payload.*1048576/],
        ]) assertError(await tryPut(c.queen, queue, 'k', { payload: 2, ...fields }), status, text);
        assertError(await tryPut(c.queen, queue, 'k'.repeat(513), { everySeconds: 1, payload: 1 }), 413, /^key/);
        for (const after of ['x', '6', '61', '6100', 'ff0061']) assertError(await c.queen.get(`/api/v1/schedules?after=${after}`), 400, /^after/);
        assertError(await tryPut(c.queen, queue, 'k', { everySeconds: NEVER, payload: 1, timezone: 'Europe/Rome' }), 400, /timezone applies only to cron/);
        assert.deepEqual(await show(c.queen, queue, 'k'), before);
    });

    it('a tick reaches a parked poll with the bytes, partition and headers that were sent', async () => {
        const queue = unique(), payload = '{"z":1.50,"a":12345678901234567890,"z":"\\u0000\\/"}';
        const poll = c.queen.pop(queue, waiting);
        const { next, createdAt } = await put(c.queen, queue, 'k', `{"everySeconds":1,"partition":"p","headers":{"a":"b"},"payload":${payload}}`);
        assert.deepEqual(next.map((time) => seconds(time) - seconds(next[0])), [0, 1, 2]);
        const answer = await poll, [message] = answer.json.messages;
        assert.ok(answer.text.includes(payload) && (await c.queen.get(schedulePath(queue, 'k'))).text.includes(payload), answer.text);
        assert.deepEqual([message.partition, message.headers], ['p', { a: 'b' }]);
        assert.match(message.transactionId, /^k@[-\dT:]{19}\.000000Z$/);
        const time = message.transactionId.slice(2);
        assert.ok(createdAt < time && time <= message.createdAt, answer.text);
        await remove(queue, 'k');
    });

    it('the latest missed time stands for years of them, and the rhythm stays', async () => {
        const queue = unique();
        await put(c.queen, queue, 'cron', { cron: '0 0 29 2 *', payload: 1 });
        await put(c.queen, queue, 'every', { everySeconds: NEVER, payload: 1 });
        await changeSchedules(c.instance, queue, { nextAt: '1972-02-29Z' });
        const [cron, every] = await Promise.all(['cron', 'every'].map((key) => untilSchedule(c.queen, queue, key, (s) => s.lastFiredAt)));
        assert.equal(cron.lastFiredAt, `${cron.next[0].slice(0, 4) - 4}-02-29T00:00:00.000000Z`);
        assert.equal(seconds(every.next[0]) - seconds(every.lastFiredAt), NEVER);
        assert.equal((seconds(every.next[0]) - seconds('1972-02-29')) % NEVER, 0);
        assert.deepEqual(await storedIds(c.queen, queue), [`cron@${cron.lastFiredAt}`, `every@${every.lastFiredAt}`]);
    });

    it('a PUT with the same timing keeps a due tick and the rhythm', async () => {
        const queue = unique(), body = { everySeconds: NEVER, payload: 'old' };
        const first = await put(c.queen, queue, 'k', body);
        await changeSchedules(c.instance, queue, { nextAt: past(0), retryAt: 'infinity' });
        const same = await put(c.queen, queue, 'k', body);
        assert.deepEqual([same.created, same.changed, same.updatedAt, same.overdueSince], [false, false, first.updatedAt, past(0)]);
        const other = await put(c.queen, queue, 'k', { ...body, payload: 'new' });
        assert.deepEqual([other.created, other.changed, other.next], [false, true, same.next]);
        assert.equal((await c.queen.take(queue, [`k@${past(0)}`], waiting)).messages[0].data, 'new');
        assert.deepEqual((await put(c.queen, queue, 'k', body)).next, same.next);
        assert.equal(seconds(same.next[0]), seconds(past(NEVER)));
    });

    it('a PUT with another timing keeps a due tick too', async () => {
        for (const timing of [{ cron: '0 0 29 2 *' }, { everySeconds: NEVER - 1 }]) {
            const queue = unique();
            await put(c.queen, queue, 'k');
            await changeSchedules(c.instance, queue, { nextAt: past(0), retryAt: 'infinity' });
            const { next, overdueSince } = await put(c.queen, queue, 'k', { ...timing, payload: 1 });
            assert.equal(overdueSince, past(0));
            const schedule = await untilSchedule(c.queen, queue, 'k', (s) => s.lastFiredAt);
            assert.deepEqual([await storedIds(c.queen, queue), schedule.next], [[`k@${schedule.lastFiredAt}`], next]);
        }
    });

    it('after the clock was set back, a new timing starts after the last tick', async () => {
        const queue = unique();
        await put(c.queen, queue, 'k');
        await changeSchedules(c.instance, queue, { lastTickAt: '2200-01-01Z', nextAt: '2201-01-01Z' });
        assert.equal((await put(c.queen, queue, 'k', { cron: '* * * * *', payload: 1 })).next[0], '2200-01-01T00:01:00.000000Z');
        assert.equal((await put(c.queen, queue, 'k', { everySeconds: 7, payload: 1 })).next[0], '2200-01-01T00:00:07.000000Z');
    });

    it('a bare create() leaves schedules, a full queue takes their ticks, and deleting the queue deletes them', async () => {
        const queue = unique();
        await put(c.queen, queue, 'k');
        await c.queen.configure(queue);
        await c.queen.configure(queue, { maxSize: 1 });
        await c.queen.push(queue, ['a']);
        assert.equal((await c.queen.pushItems([{ queue, payload: 1 }])).status, 429);
        await makeDue(c.instance, queue, 0);
        await fired(c.queen, queue, 'k', 0);
        assert.deepEqual(await storedIds(c.queen, queue), ['a', `k@${past(0)}`]);
        await c.queen.delete(queue);
        assert.equal((await c.queen.get(schedulePath(queue, 'k'))).status, 404);
    });

    it('schedules that cannot fire show why, hold up no other, and fire once they can', async () => {
        const [zone, refused, locked, good] = [unique(), unique(), unique(), unique()];
        await put(c.queen, zone, 'k', { cron: '0 0 29 2 *', payload: 1 });
        for (const queue of [refused, locked, good]) await put(c.queen, queue, 'k');
        await c.queen.push(locked, ['a']);
        // If each of these had its own wait for the lock, the good one would be minutes late.
        await addSchedules(c.instance, locked, 200, { everySeconds: NEVER, nextAt: '2200-01-01Z' });
        const release = await hold(c.instance, lockPartitionsSql(locked));
        try {
            await c.instance.psql([
                changeSchedulesSql(zone, { nextAt: past(0), timezone: 'Mars/Olympus' }),
                changeSchedulesSql(refused, { nextAt: past(0), partition: Array.from({ length: 200 }, () => randomUUID()).join('') }),
                changeSchedulesSql(locked, { nextAt: past(0) }),
                changeSchedulesSql(good, { nextAt: past(1) }),
            ].join(';'));
            await fired(c.queen, good, 'k', 1);
            for (const [queue, error] of [[zone, /Mars\/Olympus/], [refused, /index row/], [locked, /locked/]]) {
                const schedule = await untilSchedule(c.queen, queue, 'k', (s) => error.test(s.lastError));
                assert.deepEqual([schedule.overdueSince, schedule.lastFiredAt, schedule.attempts > 0], [past(0), null, true]);
            }
        } finally {
            await release();
        }
        await remove(zone, 'k');
        await put(c.queen, refused, 'k');
        await changeSchedules(c.instance, locked, { retryAt: 'now' });
        for (const queue of [refused, locked]) {
            const schedule = await fired(c.queen, queue, 'k', 0);
            assert.deepEqual([schedule.overdueSince, schedule.attempts, schedule.lastError], [null, 0, null]);
        }
        await c.queen.delete(locked);
    });

    it('listings are paged by count and by bytes', async () => {
        const prefix = unique(), [a, b, large] = ['a', 'b', 'large'].map((name) => `${prefix}-${name}`);
        for (const [queue, key] of [[b, '1'], [a, 'é'], [a, '2'], [a, '1']]) await put(c.queen, queue, key);
        assert.deepEqual((await pages(`/api/v1/schedules/${a}?limit=2`)).map((page) => page.map((s) => s.key)), [['1', '2'], ['é']]);
        assert.deepEqual((await pages(`/api/v1/schedules?queue=${b}&limit=1`)).map((page) => page.map((s) => s.key)), [['1']]);
        assert.deepEqual((await pages('/api/v1/schedules?limit=2')).flat().filter((s) => s.queue.startsWith(prefix)).map((s) => [s.queue, s.key]),
            [[a, '1'], [a, '2'], [a, 'é'], [b, '1']]);
        for (const key of 'abcdef') await put(c.queen, large, key, { everySeconds: NEVER, payload: key.repeat(1000000) });
        assert.deepEqual((await pages(`/api/v1/schedules/${large}?limit=100`)).map((page) => page.length), [5, 1]);
        await makeDue(c.instance, large, 0);
        await until(async () => (await storedIds(c.queen, large)).length === 6, 'the large ticks are stored', PATIENCE_MS);
        for (const queue of [a, b, large]) await c.queen.delete(queue);
    });
});

describe('pause, resume and run', { concurrency: true }, () => {
    const done = async (...request) => {
        const answer = await act(c.queen, ...request);
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    };

    it('a pause outlasts every PUT, and a resume skips the missed ticks and keeps the rhythm', async () => {
        const queue = unique(), key = 'a/pause', body = { everySeconds: NEVER, payload: 1 };
        await put(c.queen, queue, key);
        assert.deepEqual((await c.queen.post(`/api/v1/schedules/${queue}/a/pause/pause`, '')).json, { queue, key, paused: true, changed: true, next: [] });
        assert.equal((await done(queue, key, 'pause')).changed, false);
        for (const change of [{}, { everySeconds: 1 }, { payload: 2 }]) assert.equal((await put(c.queen, queue, key, { ...body, ...change })).paused, true);
        await put(c.queen, queue, 'later');
        await c.instance.psql(`${changeSchedulesSql(queue, { nextAt: past(0) })}; ${changeSchedulesSql(queue, { nextAt: past(1) }, 'later')}`);
        await fired(c.queen, queue, 'later', 1);
        const { paused, next, overdueSince, lastFiredAt } = await show(c.queen, queue, key);
        assert.deepEqual([paused, next, overdueSince, lastFiredAt], [true, [], null, null]);
        const { schedules, findings } = (await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json;
        assert.deepEqual([schedules.count, schedules.paused, schedules.overdue, schedules.nextAt, findings], [2, 1, 0, past(NEVER + 1), []]);

        const resumed = await done(queue, key, 'resume');
        assert.deepEqual([resumed.paused, resumed.changed, resumed.next[0]], [false, true, past(NEVER)]);
        assert.equal((await done(queue, key, 'resume')).changed, false);
        await makeDue(c.instance, queue, 5);
        for (const name of [key, 'later']) await fired(c.queen, queue, name, 5);
        assert.deepEqual(await storedIds(c.queen, queue), [`${key}@${past(5)}`, `later@${past(1)}`, `later@${past(5)}`]);
    });

    it('a run pushes once for each id, wakes a poll, and leaves a paused schedule as it is', async () => {
        const queue = unique();
        await put(c.queen, queue, 'k', { everySeconds: NEVER, payload: { a: 1 }, partition: 'p', headers: { a: 'b' } });
        await done(queue, 'k', 'pause');
        const before = await show(c.queen, queue, 'k'), poll = c.queen.pop(queue, waiting);
        const { transactionId, ...rest } = await done(queue, 'k', 'run');
        assert.deepEqual(rest, { queue, key: 'k', status: 'queued' });
        assert.match(transactionId, /^k@[-\dT:]{19}\.\d{6}Z$/);
        const [message] = (await poll).json.messages;
        assert.deepEqual([message.transactionId, message.data, message.partition, message.headers], [transactionId, { a: 1 }, 'p', { a: 'b' }]);
        const repeats = await Promise.all([1, 2, 3].map(() => done(queue, 'k', 'run', { transactionId: 'mine' })));
        assert.deepEqual(repeats.map(({ status }) => status).sort(), ['duplicate', 'duplicate', 'queued']);
        assert.deepEqual([await storedIds(c.queen, queue), await show(c.queen, queue, 'k')], [[transactionId, 'mine'], before]);
    });

    it('dry runs, failed conditions and bad input change nothing', async () => {
        const queue = unique();
        await put(c.queen, queue, 'k');
        for (const action of ['run', 'pause', 'resume']) {
            const before = await c.queen.get(schedulePath(queue, 'k'));
            assert.equal((await done(queue, 'k', action, { dryRun: true, queue })).dryRun, true);
            assert.equal((await done(queue, 'k', `${action}?dryRun=true`)).changed, action === 'run' ? undefined : true);
            assert.equal((await act(c.queen, queue, 'k', action, {}, { headers: { 'If-Match': '"1"' } })).status, 412);
            for (const field of ['until', 'partition']) assertError(await act(c.queen, queue, 'k', action, { [field]: 'x' }), 400, new RegExp(field));
            assertError(await act(c.queen, queue, 'none', action), 404, /Schedule not found/);
            assert.deepEqual(await show(c.queen, queue, 'k'), before.json);
            await done(queue, 'k', action, {}, { headers: { 'If-Match': before.headers.etag } });
        }
        for (const transactionId of ['', 5, 'x'.repeat(1025)]) assertError(await act(c.queen, queue, 'k', 'run', { transactionId }), 400, /transactionId/);
        assertError(await act(c.queen, queue, 'k', 'run', '{"transactionId":'), 400, /bad body/);
        assert.equal((await storedIds(c.queen, queue)).length, 1);
    });

    it('a queue that has only a schedule exists, and is new to its first configure', async () => {
        const [queue, plain, used] = [unique(), unique(), unique()];
        for (const name of [queue, used]) await put(c.queen, name, 'k', { cron: '@yearly', payload: 1 });
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${queue}/why`)).json.schedules.count, 1);
        assert.deepEqual((await c.queen.get(`/api/v1/resources/queues?search=${queue}`)).json.queues.map(({ name }) => name), [queue]);
        assert.equal((await c.queen.post(`/api/v1/consumer-groups/g/queues/${queue}/pause`, {})).status, 200);
        const create = (name) => c.queen.post('/api/v1/configure', { queue: name, mode: 'create' });
        assert.deepEqual((await create(queue)).json.options, (await create(plain)).json.options);
        await c.queen.push(used, ['a']);
        await put(c.queen, plain, 'k');
        for (const name of [queue, plain, used]) assert.equal((await create(name)).status, 409);
    });
});

describe('conditional writes of a schedule', () => {
    const write = (queue, payload, headers) => tryPut(c.queen, queue, 'k', { everySeconds: NEVER, payload }, { headers });
    const drop = (queue, headers) => c.queen.request('DELETE', schedulePath(queue, 'k'), { headers });

    it('obey If-Match and If-None-Match', async () => {
        const queue = unique();
        for (const answer of [await write(queue, 1, { 'If-Match': '*' }), await drop(queue, { 'If-Match': '*' })]) assert.equal(answer.status, 412);
        const { etag } = (await write(queue, 1, { 'If-None-Match': '*' })).headers;
        assert.equal((await c.queen.get(schedulePath(queue, 'k'))).headers.etag, etag);
        for (const answer of [await write(queue, 2, { 'If-None-Match': '*' }), await write(queue, 1, { 'If-None-Match': '*' }),
            await write(queue, 2, { 'If-Match': '"1"' }), await drop(queue, { 'If-Match': '"1"' })]) {
            assert.deepEqual([answer.status, answer.json.error, answer.headers.etag], [412, 'precondition_failed', etag]);
        }
        assertError(await write(queue, 2, { 'If-Match': 'abc' }), 400, /If-Match/);
        const replaced = await write(queue, 2, { 'If-Match': etag });
        assert.equal((await drop(queue, { 'If-Match': etag })).status, 412);
        assert.equal((await drop(queue, { 'If-Match': replaced.headers.etag })).json.deleted, true);
    });

    it('let one of several writers win', async () => {
        const queue = unique();
        let headers = { 'If-None-Match': '*' };
        for (const round of [0, 10]) {
            const answers = await Promise.all([1, 2, 3, 4, 5, 6].map((n) => write(queue, round + n, headers)));
            assert.deepEqual(answers.map(({ status }) => status).sort(), [200, 412, 412, 412, 412, 412]);
            const winner = answers.find(({ status }) => status === 200);
            assert.equal((await show(c.queen, queue, 'k')).payload, winner.json.payload);
            headers = { 'If-Match': winner.headers.etag };
        }
    });
});

describe('zones and times as people write them', () => {
    it('accept pasted spaces', async () => {
        const queue = unique();
        const schedule = await put(c.queen, queue, 'k', { cron: '\ufeff0\u00a09\u202f29\u20032 *\u200b', timezone: 'Europe/Rome\u00a0', payload: 1 });
        assert.deepEqual([schedule.cron, schedule.timezone], ['0 9 29 2 *', 'Europe/Rome']);
        const { json } = await c.queen.get(`/api/v1/status?to=${encodeURIComponent('\u00a012/25/2026,\u00a010:00:00\u202fPM')}`);
        assert.equal(json.timeRange.to, '2026-12-25T22:00:00.000000Z');
    });

    it('warn about a zone name that does not mean what people expect', async () => {
        const queue = unique();
        await c.queen.configure(queue);
        const ofSchedule = async (timezone) => (await tryPut(c.queen, queue, 'k', { cron: '0 9 29 2 *', timezone, payload: 1 })).headers['queen-warning'];
        assert.match(await ofSchedule('EST'), /^timezone: EST has no summer time; use America\/New_York[^,]*$/);
        assert.match(await ofSchedule('Etc/GMT+5'), /Etc\/GMT\+5 is UTC-5/);
        for (const zone of ['CET', 'EST5EDT', 'America/Phoenix', 'Etc/GMT+0', 'UTC']) assert.equal(await ofSchedule(zone), undefined, zone);
        const ofTime = async (from) => (await c.queen.dlq({ queue, from })).headers['queen-warning'];
        assert.match(await ofTime('2026-07-01 10:00 EST'), /^from: EST is a fixed offset, which America\/New_York/);
        assert.match(await ofTime('2026-07-01 10:00 Etc/GMT-2'), /is UTC\+2/);
        for (const time of ['2026-01-01 10:00 EST', '2026-07-01 10:00 EDT', '2026-07-01 10:00 -0500 EST']) assert.equal(await ofTime(time), undefined, time);
    });
});
