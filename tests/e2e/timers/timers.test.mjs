// Timers: schedule, reschedule, cancel, reads, refusals; firing at its time, to a parked consumer, each
// timer once: in masses, with several firing at a time, across kills of the keeper and of everything.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { otherZstdForms } from '../../lib/binary_body.mjs';
import { hold } from '../../lib/hold.mjs';
import { signal } from '../../lib/instance.mjs';
import { lockTimersSql } from '../../lib/internals/log_locks.mjs';
import { storeSwitch } from '../../lib/internals/switches.mjs';
import { damageTimers, fireAllTimers, fireTimers, makeTimersDue } from '../../lib/internals/timers.mjs';
import { WRITES, beforeWrites } from '../../lib/internals/write_hooks.mjs';
import { TIME, UUID_V7, sleep, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const base64 = (text) => Buffer.from(text).toString('base64');
const timer = (queue, timerKey, more = {}) =>
    ({ op: 'schedule', queue, timerKey, delayMs: 3600000, txn: `txn-${timerKey}`, payload: base64('{"n":1}'), ...more });

const post = (c, operations) => c.queen.post('/api/v1/timers', { operations });

async function run(c, operations) {
    const answer = await post(c, operations);
    assert.equal(answer.status, 200, answer.text);
    assert.equal(answer.json.results.length, operations.length);
    return answer.json.results;
}

/* Takes messages of a queue until there are `count` or more, then looks once more for another one. */
async function drain(c, queue, count, timeoutMs = 30000) {
    const messages = [];
    const take = async (wait) => {
        const answer = await c.queen.pop(queue, { batch: 1000, partitions: 100, autoAck: true, ...(wait ? { wait: true, timeout: 2000 } : {}) });
        if (answer.status === 200) messages.push(...answer.json.messages);
        return answer.status === 200;
    };
    await until(async () => {
        await take(true);
        return messages.length >= count;
    }, () => `${count} messages of ${queue}, there are ${messages.length}`, timeoutMs);
    while (await take(false));
    return messages;
}

/* Every transaction id exactly once, none before its time. */
function assertOnce(messages, results) {
    assert.deepEqual(messages.map((m) => m.transactionId).sort(), results.map((r) => r.txn).sort());
    const promised = new Map(results.map((r) => [r.txn, r]));
    for (const m of messages) {
        assert.equal(m.id, promised.get(m.transactionId).messageId);
        assert.ok(m.createdAt >= promised.get(m.transactionId).deliverAt, `${m.createdAt} before ${promised.get(m.transactionId).deliverAt}`);
    }
}

describe('timers', () => {
    const c = useQueen();
    const one = (method, queue, key, query = '') => c.queen.request(method, `/api/v1/timers/${queue}/${key}${query}`);

    async function refused(answer, status, error, reason) {
        answer = await answer;
        assert.equal(answer.status, status, answer.text);
        assert.deepEqual([answer.json.error, answer.json.reason], [error, reason], answer.text);
    }

    it('schedule, read, reschedule, cancel', async () => {
        const queue = unique('t');
        const [first] = await run(c, [timer(queue, 'k', { payload: base64(' {"x": 1.0} ') })]);
        assert.deepEqual(Object.keys(first), ['ok', 'status', 'queue', 'timerKey', 'txn', 'messageId', 'deliverAt']);
        assert.deepEqual([first.ok, first.status, first.queue, first.timerKey, first.txn], [true, 'scheduled', queue, 'k', 'txn-k']);
        assert.match(first.messageId, UUID_V7);
        assert.match(first.deliverAt, TIME);
        const read = (await one('GET', queue, 'k')).json;
        assert.deepEqual([read.found, read.partition, read.deliverAt, read.messageId, read.txn], [true, 'Default', first.deliverAt, first.messageId, 'txn-k']);
        assert.equal(Buffer.from(read.payload, 'base64').toString(), '{"x": 1.0}');
        assert.deepEqual([read.attempts, read.lastError, read.claimed], [0, null, false]);
        assert.match(read.createdAt, TIME);

        const [second] = await run(c, [timer(queue, 'k', { op: 'reschedule', txn: 'other', partition: 'p' })]);
        assert.deepEqual([second.ok, second.status, second.txn], [true, 'rescheduled', 'other']);
        assert.notEqual(second.messageId, first.messageId);
        assert.equal((await one('GET', queue, 'k')).json.partition, 'p');

        const [cancelled, absent, echoed] = await run(c, [{ op: 'cancel', queue, timerKey: 'k' }, { op: 'cancel', queue, timerKey: 'l' }, { op: 'cancel', queue, timerKey: 'm', txn: 'mine' }]);
        assert.deepEqual(cancelled, { ok: true, status: 'cancelled', queue, timerKey: 'k', txn: 'other' });
        assert.deepEqual(absent, { ok: false, status: 'absent', queue, timerKey: 'l', txn: null });
        assert.deepEqual(echoed, { ok: false, status: 'absent', queue, timerKey: 'm', txn: 'mine' });
        assert.deepEqual((await one('GET', queue, 'k')).json, { found: false, queue, timerKey: 'k' });
    });

    it('DELETE cancels; a key may hold slashes', async () => {
        const queue = unique('t');
        await run(c, [timer(queue, 'a/b'), timer(queue, 'é/100%')]);
        assert.equal((await one('GET', queue, 'a/b')).json.found, true);
        assert.equal((await one('GET', queue, 'a%2Fb')).json.found, true);
        const gone = await one('DELETE', queue, 'a/b');
        assert.deepEqual([gone.status, gone.json], [200, { ok: true, status: 'cancelled', queue, timerKey: 'a/b', txn: 'txn-a/b' }]);
        const again = await one('DELETE', queue, 'a/b', '?txn=mine');
        assert.deepEqual([again.status, again.json], [200, { ok: false, status: 'absent', queue, timerKey: 'a/b', txn: 'mine' }]);
        assert.equal((await one('DELETE', queue, '%C3%A9/100%25')).json.status, 'cancelled');
    });

    it('DELETE reads txn from its body too', async () => {
        const queue = unique('t');
        const cancel = (body, query = '') => c.queen.request('DELETE', `/api/v1/timers/${queue}/k${query}`, { body: JSON.stringify(body) });
        await run(c, [timer(queue, 'k')]);
        assert.equal((await cancel({ txn: 'x', dryRun: true })).status, 400);
        assert.equal((await cancel({ txn: 'x' }, '?txn=y')).status, 400);
        assert.deepEqual((await cancel({ txn: 'x' })).json, { ok: true, status: 'cancelled', queue, timerKey: 'k', txn: 'txn-k' });
        for (const [body, query, txn, warning] of [
            [{ txn: 'x' }, '', 'x', /^$/], [{ txn: 7 }, '', '7', /^$/], [{ txn: null }, '', null, /^$/], [{ txn: 'x' }, '?txn=x', 'x', /^$/],
            [{ txn: 'x', comment: 'old' }, '', 'x', /comment/],
        ]) {
            const answer = await cancel(body, query);
            assert.deepEqual([answer.status, answer.json.status, answer.json.txn], [200, 'absent', txn]);
            assert.match(answer.headers['queen-warning'] ?? '', warning);
        }
    });

    it('lists and counts the timers of a queue', async () => {
        const queue = unique('t');
        await run(c, ['b', 'a1', 'a2', 'B', 'a3'].map((key) => timer(queue, key)));
        const keys = [];
        for (let after = ''; ;) {
            const page = (await c.queen.get(`/api/v1/timers/${queue}?limit=2&after=${after}`)).json;
            keys.push(...page.rows.map((r) => r.timerKey));
            assert.ok(page.rows.every((r) => !('payload' in r) && r.queue === queue));
            if (!page.truncated) {
                assert.equal(page.nextAfter, null);
                break;
            }
            after = page.nextAfter;
        }
        assert.deepEqual(keys, ['B', 'a1', 'a2', 'a3', 'b']);
        assert.deepEqual((await c.queen.get(`/api/v1/timers/${queue}?mode=count&prefix=a`)).json, { count: 3 });
        assert.deepEqual((await c.queen.get(`/api/v1/timers/${unique('none')}`)).json, { rows: [], truncated: false, nextAfter: null });
        const bad = (query, reason) => refused(c.queen.get(`/api/v1/timers/${queue}?${query}`), 400, 'timers_bad_request', reason);
        await bad('mode=count', 'timers_count_prefix_required');
        await bad('mode=count&prefix=', 'timers_count_prefix_required');
        await bad(`mode=count&prefix=${'x'.repeat(129)}`, 'timers_count_prefix_too_long');
        await bad('mode=count&prefix=%00', 'timers_count_prefix_invalid');
        await bad('mode=count&prefix=a&limit=5', 'timers_count_page_parameters');
        await bad('mode=sum', 'timers_read_mode_unknown');
        await bad('limit=x', 'timers_bad_op');
    });

    it('refusals: the whole call, nothing is scheduled', async () => {
        const queue = unique('t');
        const bad = 'timers_bad_request';
        const op = (more) => post(c, [timer(queue, 'good'), timer(queue, 'k', more)]);
        for (const body of ['', '{', '5', '{}', '{"operations":5}']) await refused(c.queen.post('/api/v1/timers', body), 400, bad, 'timers_bad_body');
        await refused(post(c, [5]), 400, bad, 'timers_bad_op');
        await refused(op({ op: 'fire' }), 400, bad, 'QTIMER op 1: unknown operation');
        await refused(op({ queue: '' }), 400, bad, 'timers_queue_required');
        await refused(op({ queue: undefined }), 400, bad, 'timers_queue_required');
        await refused(op({ timerKey: '' }), 400, bad, 'QTIMER op 1: timerKey is required');
        await refused(op({ timerKey: undefined, key: 'k' }), 400, bad, 'QTIMER op 1: timerKey is required');
        await refused(op({ partition: '' }), 400, bad, 'QTIMER op 1: partition, when present, must be non-empty');
        await refused(op({ txn: '' }), 400, bad, 'QTIMER op 1: txn is required');
        for (const delayMs of [undefined, '5', {}]) await refused(op({ delayMs }), 400, bad, 'timers_delay_required');
        await refused(op({ payload: undefined }), 400, bad, 'timers_payload_required');
        for (const payload of ['a', 'ab=c', '****', 'YQ', 'YR==']) await refused(op({ payload }), 400, bad, 'timers_payload_not_base64');
        await refused(op({ payload: base64('not json') }), 400, bad, 'timers_payload_not_json');
        await refused(op({ encrypted: true }), 400, bad, 'timers_encrypted_conflict');
        await refused(op({ _x: 1 }), 400, bad, 'timers_server_owned_field');
        for (const field of ['producerSub', 'messageId', 'tenant', 'attempts'])
            await refused(op({ [field]: 1 }), 400, bad, `QTIMER op 1: field ${field} is server-owned and cannot be supplied`);
        await refused(op({ timerKey: 'good' }), 400, bad, 'QTIMER a (queue, timerKey) appears more than once in one call');
        await refused(post(c, Array.from({ length: 257 }, (_, i) => timer(queue, `k${i}`))), 400, bad, 'timers_too_many_ops');
        await refused(op({ delayMs: 3650 * 86400000 + 1 }), 403, 'timer_horizon_exceeded', 'timers_horizon');
        await refused(op({ delayMs: 1e300 }), 403, 'timer_horizon_exceeded', 'timers_horizon');
        await refused(op({ payload: base64(`"${'x'.repeat(1048575)}"`) }), 413, 'payload_too_large', 'timers_payload_too_large');
        await refused(op({ timerKey: 'x'.repeat(513) }), 413, 'payload_too_large', 'timers_bad_op');
        assert.deepEqual((await c.queen.get(`/api/v1/timers/${queue}`)).json.rows, []);
        const largest = await post(c, [timer(queue, 'k', { delayMs: 3650 * 86400000, payload: base64(`"${'x'.repeat(1048574)}"`) })]);
        assert.equal(largest.status, 200, largest.text.slice(0, 300));
        assert.deepEqual((await c.queen.post('/api/v1/timers', [])).json, { results: [] });
        await one('DELETE', queue, 'k');
    });

    for (const [route, member] of [['timers', 'operations'], ['transaction', 'timers']]) {
        const send = (queue, ...members) => c.queen.post(`/api/v1/${route}`,
            `{"${member}":[${members.map((text, i) => `{"op":"schedule","queue":"${queue}","timerKey":"k${i}",${text}}`).join()}]}`);

        it(`${route}: plain JSON, an absolute time and no txn`, async () => {
            const queue = unique('t');
            const soon = new Date(Date.now() + 300).toISOString();
            const answer = await send(queue,
                `"deliverAt":"${soon}","payload":{"big":12345678901234567890}`, '"deliverAt":"1969-01-01T00:00:00Z","payload":null',
                '"deliverAt":1000000000000,"data":"MQ=="', '"delaySeconds":0.01,"payload":"MQ=="', '"delayMs":0,"data":[false]');
            assert.deepEqual([answer.status, answer.headers['queen-warning']], [200, undefined], answer.text);
            const { results } = answer.json;
            assert.ok(results.every((r) => r.txn === r.messageId && r.deliverAt > '2020'));
            const messages = await drain(c, queue, 5);
            assertOnce(messages, results);
            assert.deepEqual(results.slice(1).map((r) => messages.find((m) => m.id === r.messageId).data), [null, 'MQ==', 1, [false]]);

            const day = new Date(Date.now() + 3 * 86400000).toISOString().slice(0, 10);
            const later = await send(queue, `"deliverAt":"${day}T12:00:00.123457+02:00","payload":{"big":12345678901234567890}`);
            assert.equal(later.json.results[0].deliverAt, `${day}T10:00:00.123457Z`);
            assert.equal(Buffer.from((await one('GET', queue, 'k0')).json.payload, 'base64').toString(), '{"big":12345678901234567890}');
            await one('DELETE', queue, 'k0');
        });

        it(`${route}: an error or a warning names the field`, async () => {
            const queue = unique('t');
            for (const [members, status, text] of [
                ['"data":1', 400, /delayMs, delaySeconds or deliverAt is required/], ['"delayMs":0', 400, /payload or data is required/],
                ['"data":1,"delaySeconds":"5"', 400, /delaySeconds must be a number/], ['"data":1,"deliverAt":"soon"', 400, /deliverAt does not parse/],
                ['"data":1,"deliverAt":""', 400, /deliverAt does not parse/], ['"data":1,"deliverAt":"9999-01-01"', 403, /deliverAt: the limit is 315360000 s/],
                ['"data":1,"delayMs":0,"deliverAt":"now"', 400, /delayMs or deliverAt, not both/], ['"data":1,"delayMs":0,"txn":7', 400, /txn must be a non-empty string.*found 7/],
                ['"data":1,"delayMs":0,"partition":"\\ud800"', 400, /operation 0: .*partition/], [`"delayMs":0,"data":"${'x'.repeat(1 << 20)}"`, 413, /data has 1048578 bytes, the limit is 1048576/],
            ]) {
                const answer = await send(queue, members);
                assert.equal(answer.status, status, answer.text);
                assert.match(answer.text, text);
            }
            assert.match((await c.queen.post(`/api/v1/${route}`, { [member]: [{ queue }] })).text, /op is missing; it must be schedule, reschedule or cancel/);
            for (const more of ['"DeliverAt":"9999-01-01"', '"data":2']) assert.match((await send(queue, `"delayMs":0,"payload":"MQ==",${more}`)).text, /not both/);
            await send(queue, '"delayMs":0,"payload":"MQ=="');
            assert.deepEqual((await drain(c, queue, 1)).map((m) => m.data), [1]);
        });
    }

    it('a parked consumer gets the message, with the promised id, at its time', async (t) => {
        const queue = unique('t');
        const parked = c.queen.pop(queue, { wait: true, timeout: 30000 });
        await quiet(c.instance);
        const payload = '{"big":12345678901234567890,"b":1.0,"a":"\\u0000"}';
        const [promise] = await run(c, [timer(queue, 'k', { delayMs: 700.5, payload: base64(payload), partition: 'p', txn: 'a\u0000b' })]);
        const answer = await parked;
        assert.equal(answer.status, 200, answer.text);
        assert.ok(answer.text.includes(`"data":${payload},`), answer.text);
        const [message] = answer.json.messages;
        assert.deepEqual([message.transactionId, message.traceId, message.partition], ['a\u0000b', null, 'p']);
        assertOnce([message], [promise]);
        t.diagnostic(`stored ${Date.parse(message.createdAt) - Date.parse(promise.deliverAt)} ms after its time`);
        assert.deepEqual((await one('GET', queue, 'k')).json.found, false);
        assert.equal((await one('DELETE', queue, 'k')).json.status, 'absent');
    });

    it('a delay that is not positive is now; an empty payload is null; a packed one is unpacked', async () => {
        const queue = unique('t');
        const packed = 'KLUv/SQDGQAAWzFdQPQHYg=='; // [1] as zstd packs it
        const operations = [
            timer(queue, 'a', { delayMs: -5000 }),
            timer(queue, 'b', { delayMs: 0, payload: '' }),
            timer(queue, 'c', { delayMs: 0, payload: packed, payloadZstd: true }),
        ];
        const results = await run(c, operations);
        const messages = await drain(c, queue, 3);
        assertOnce(messages, results);
        assert.deepEqual(Object.fromEntries(messages.map((m) => [m.transactionId, m.data])), { 'txn-a': { n: 1 }, 'txn-b': null, 'txn-c': [1] });
        await refused(post(c, [timer(queue, 'd', { payloadZstd: true })]), 400, 'timers_bad_request', 'timers_bad_op');
        for (const other of otherZstdForms('[1]')) {
            await refused(post(c, [timer(queue, 'd', { payload: base64(other), payloadZstd: true })]), 400, 'timers_bad_request', 'timers_bad_op');
        }
    });

    it('many at once: each once, a partition in the order of their times', async () => {
        const queue = unique('t');
        const results = [];
        for (let call = 0; call < 4; call++)
            results.push(...await run(c, Array.from({ length: 100 }, (_, i) => timer(queue, `k${call}-${i}`, { delayMs: 1500 - call * 300 - (i % 7), partition: `p${i % 10}` }))));
        const messages = await drain(c, queue, 400);
        assertOnce(messages, results);
        const due = new Map(results.map((r) => [r.txn, r.deliverAt]));
        const last = new Map();
        for (const m of messages) {
            // Those of one fire are ordered; a later fire holds only later ones, or ones scheduled too late.
            const before = last.get(`${m.partition} ${m.createdAt}`);
            assert.ok(!before || due.get(before) <= due.get(m.transactionId));
            last.set(`${m.partition} ${m.createdAt}`, m.transactionId);
        }
        assert.equal((await c.queen.get(`/api/v1/timers/${queue}`)).json.rows.length, 0);
    });

    it('every timer delivers, also with a transaction id that was seen before', async () => {
        const queue = unique('t');
        await c.queen.push(queue, ['seen']);
        const results = await run(c, [timer(queue, 'a', { delayMs: 0, txn: 'seen' }), timer(queue, 'b', { delayMs: 0, txn: 'fresh' }), timer(queue, 'c', { delayMs: 0, txn: 'fresh' })]);
        const messages = await drain(c, queue, 4);
        assert.deepEqual(messages.map((m) => m.transactionId).sort(), ['fresh', 'fresh', 'seen', 'seen']);
        for (const r of results) assert.ok(messages.some((m) => m.id === r.messageId), 'under its promised id');
    });

    it('deleting the queue takes its timers along', async () => {
        const queue = unique('t');
        await run(c, [timer(queue, 'a')]);
        await c.queen.delete(queue);
        assert.equal((await one('GET', queue, 'a')).json.found, false);
    });

    it('one whose message cannot be stored does not hold up the others', async () => {
        const queue = unique('t');
        const fire = (timersFire) => c.queen.post('/api/v1/system/kv-timers', { timersFire });
        const good = [];
        await fire(false);
        try {
            await run(c, [timer(queue, 'bad', { delayMs: 0 })]);
            await damageTimers(c.instance, queue);
            good.push(...await run(c, [timer(queue, 'good', { delayMs: 0 }), timer(queue, 'later', { delayMs: 500 })]));
        } finally {
            await fire(true);
        }
        assertOnce(await drain(c, queue, 2), good);
        const read = await until(() => one('GET', queue, 'bad').then(({ json }) => json.attempts !== 0 && json), 'the failure is recorded');
        assert.ok(read.found && read.attempts >= 1 && read.lastError.length > 0, JSON.stringify(read));
        assert.equal((await one('DELETE', queue, 'bad')).json.status, 'cancelled');
    });

    it('one that commits long after its time fires, although later ones have fired', async () => {
        const queue = unique('t');
        const [late, first] = await run(c, [timer(queue, 'late'), timer(queue, 'first', { delayMs: 0 })]);
        assertOnce(await drain(c, queue, 1), [first]);
        await makeTimersDue(c.instance, queue, 3600);
        assert.deepEqual((await drain(c, queue, 1)).map((m) => m.id), [late.messageId]);
    });

    it('after a failure that passed they fire together again', async () => {
        const queue = unique('t');
        const times = async () => {
            const results = await run(c, Array.from({ length: 5 }, (_, i) => timer(queue, `k${i}`, { delayMs: 500 })));
            const messages = await drain(c, queue, 5);
            assertOnce(messages, results);
            return new Set(messages.map((m) => m.createdAt)).size;
        };
        const allow = await beforeWrites(c.instance, [WRITES.segmentOfSeveral(queue)], "raise exception 'not together' using errcode = '22023'");
        try {
            assert.equal(await times(), 5);
        } finally {
            await allow();
        }
        assert.equal(await times(), 1);
    });

    it('an operator switches scheduling and firing off and on', async () => {
        const queue = unique('t');
        await run(c, [timer(queue, 'x')]);
        await storeSwitch(c.instance, 'timersSchedule', false);
        try {
            const answer = await post(c, [timer(queue, 'k')]);
            await refused(answer, 503, 'timers_disabled', 'timers_disabled');
            assert.equal(answer.headers['retry-after'], '1');
            assert.equal((await one('DELETE', queue, 'x')).json.status, 'cancelled');
        } finally {
            await storeSwitch(c.instance, 'timersSchedule', true);
        }
        await storeSwitch(c.instance, 'timersFire', false);
        let results;
        try {
            results = await run(c, [timer(queue, 'k', { delayMs: 0 })]);
            await quiet(c.instance);
            await fireTimers(c.instance); // in case the keeper has not tried yet
            assert.equal((await one('GET', queue, 'k')).json.found, true);
        } finally {
            await storeSwitch(c.instance, 'timersFire', true);
        }
        assertOnce(await drain(c, queue, 1), results);
    });
});

describe('without the fallback poll', () => {
    // What is told is all there is: the worker tells the keeper, the keeper tells the parked pops.
    const c = useQueen({ workers: 2, env: { QUEEN_FALLBACK_POLL_MS: '60000' } });

    it('the keeper hears of a timer, and the parked consumers of every worker of its message', async () => {
        const queue = unique('t');
        const parked = Array.from({ length: 6 }, (_, i) => c.queen.pop(queue, { wait: true, timeout: 25000, batch: 1, autoAck: true, consumerGroup: `g${i}` }));
        await run(c, [timer(queue, 'distant')]);
        await quiet(c.instance);
        const [promise, later] = await run(c, [timer(queue, 'k', { delayMs: 300 }), timer(queue, 'later', { delayMs: 2000 })]);
        for (const answer of await Promise.all(parked)) {
            assert.equal(answer.status, 200);
            assertOnce(answer.json.messages, [promise]);
        }
        assertOnce((await c.queen.pop(queue, { wait: true, timeout: 25000, autoAck: true, consumerGroup: 'g0' })).json.messages, [later]);
    });

    it('the keeper hears of a schedule, and a parked consumer of its tick', async () => {
        const queue = unique('t');
        const poll = c.queen.pop(queue, { wait: true, timeout: 50000, batch: 1 });
        await quiet(c.instance);
        await c.queen.request('PUT', `/api/v1/schedules/${queue}/k`, { body: '{"everySeconds":1,"payload":1}' });
        const answer = await poll;
        await c.queen.delete(queue);
        assert.equal(answer.status, 200);
        assert.match(answer.json.messages[0].transactionId, /^k@/);
    });

    it('a search that resumed is followed by one from the first timer', async () => {
        const queue = unique('t');
        await run(c, [timer(queue, 'late')]);
        await sleep(1100); // so that the next search starts from the first timer, and the one after it resumes
        await run(c, [timer(queue, 'first', { delayMs: 0 })]);
        await drain(c, queue, 1);
        await makeTimersDue(c.instance, queue, 3600);
        await run(c, [timer(queue, 'next', { delayMs: 0 })]);
        await drain(c, queue, 2);
    });

    it('a timer whose commit was slow fires before one that is scheduled after it', async () => {
        const queue = unique('t');
        await run(c, [timer(queue, 'slow')]);
        const release = await hold(c.instance, lockTimersSql(queue));
        await run(c, [timer(`${queue}-other`, 'ends-the-wait', { delayMs: 1500 })]);
        await Promise.all([run(c, [timer(queue, 'slow', { delayMs: 0 })]), drain(c, `${queue}-other`, 1).finally(release)]);
        await run(c, [timer(queue, 'after', { delayMs: 0 })]);
        const [first] = await drain(c, queue, 1);
        assert.equal(first.transactionId, 'txn-slow');
    });
});

describe('timers across failures', () => {
    const c = useQueen({ workers: 2 });

    const due = (queue, count, delay, prefix = 'k') => Array.from({ length: count }, (_, i) =>
        timer(queue, `${prefix}${i}`, { delayMs: delay(i), partition: `p${i % 5}` }));

    /* The first messages of the queue that are there, not all of them. */
    async function takeSome(queue) {
        return until(async () => {
            const answer = await c.queen.pop(queue, { batch: 20, partitions: 5, autoAck: true });
            return answer.status === 200 && answer.json.messages;
        }, `the first timers of ${queue} fire`);
    }

    it('the keeper is killed again and again while timers fire', { timeout: 120000 }, async () => {
        const queue = unique('t'), results = [], taken = [];
        for (let round = 0; round < 5; round++) {
            results.push(...await run(c, due(queue, 50, (i) => 200 + i * 12, `${round}-`)));
            const before = new Set(results.slice(0, -50).map((r) => r.txn));
            let some;
            do taken.push(...(some = await takeSome(queue))); while (some.every((m) => before.has(m.transactionId)));
            signal(c.instance.pids().keeper, 'SIGKILL');
        }
        taken.push(...await drain(c, queue, results.length - taken.length));
        assertOnce(taken, results);
    });

    it('several hosts fire at the same time', async () => {
        const queue = unique('t');
        await until(async () => {
            const results = await run(c, due(queue, 250, (i) => 500 + i * 4));
            const [messages, ...fired] = await Promise.all([drain(c, queue, 250), fireAllTimers(c.instance, queue), fireAllTimers(c.instance, queue)]);
            assertOnce(messages, results);
            return fired[0] + fired[1] > 0;
        }, 'the others had some');
    });

    it('database connections break', async () => {
        const queue = unique('t');
        const results = await run(c, due(queue, 100, (i) => 300 + i * 20));
        for (let i = 0; i < 5; i++) {
            await c.instance.psql(`select pg_terminate_backend(pid) from pg_stat_activity where application_name like 'queen-timers %'`);
            await sleep(200); // spreads the breaks over the timers
        }
        assertOnce(await drain(c, queue, 100), results);
    });

    it('everything is killed: timers that come due meanwhile fire after the restart, each once', { timeout: 120000 }, async () => {
        const queue = unique('t');
        const results = await run(c, due(queue, 200, (i) => 300 + i * 15));
        const taken = [...await takeSome(queue)];
        await c.instance.killAll();
        await sleep(1000); // the length of the outage
        await c.instance.up();
        const rest = await drain(c, queue, 200 - taken.length);
        assertOnce([...taken, ...rest], results);
        const [next] = await run(c, [timer(queue, 'next', { delayMs: 0 })]);
        assertOnce(await drain(c, queue, 1), [next]);
    });
});
