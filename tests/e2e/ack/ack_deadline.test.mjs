// What acks, renewals and other calls answer when their deadline ends their tries.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { lockCursorsSql } from '../../lib/internals/log_locks.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { ackOf, HOUR } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1, env: { QUEEN_REQUEST_TIMEOUT_MS: '1000' } });
const NOT_FINISHED = /^(timeout: the ack was not applied before the deadline|outcome_unknown: the ack may or may not have applied); send it again$/;
const OUTCOME_UNKNOWN = { error: 'outcome_unknown: the ack may or may not have applied; send it again', code: 'outcome_unknown' };

/* On a slow machine, any call may meet the short deadline. Each of these can be repeated. */
async function untilAnswered(what, call, isRight) {
    let answer;
    await until(async () => isRight(answer = await call()), what);
    return answer;
}

async function delivered(options = {}) {
    const queue = unique();
    await untilAnswered('the queue exists', () => c.queen.post('/api/v1/configure', { queue, options: { leaseTime: HOUR, ...options } }), ({ status }) => status === 200);
    await untilAnswered('the push', () => c.queen.pushItems([{ queue, transactionId: 'a', payload: 1 }]), ({ status }) => status === 201);
    return { queue, message: (await c.queen.take(queue, ['a'], {}, { waitMs: 60000 })).messages[0] };
}

describe('a batch ack that is still at work at its deadline', () => {
    const slow = (writes) => beforeWrites(c.instance, writes, 'perform pg_sleep(3600)');

    for (const [name, status, options, obstruct] of [
        ['waits for a lock', 'completed', {}, (queue) => hold(c.instance, lockCursorsSql(queue))],
        ['runs a slow statement', 'failed', {}, (queue) => slow([WRITES.cursor(queue)])],
        ['files the dead letter of a job', 'dlq', { profile: 'jobs' }, (queue) => slow([WRITES.letter(queue)])],
    ]) {
        it(`answers for each group while one ${name}`, async () => {
            const stuck = await delivered(options), free = await delivered();
            const acks = [ackOf(stuck.message, status), ackOf(free.message, 'retry')];
            const release = await obstruct(stuck.queue);
            try {
                // A slow reconnection counts as an outage, which has other answers.
                await untilAnswered('200, with only the free group finished', () => c.queen.ackBatch(acks), ({ status: code, json }) => {
                    assert.notEqual(json[0]?.success, true);
                    return code === 200 && NOT_FINISHED.test(json[0].error) && json[1].success;
                });
            } finally {
                await release();
            }
            await untilAnswered('the repeat succeeds', () => c.queen.ackBatch(acks), ({ json }) => json[0]?.success);
        });
    }

    it('gets 503 if no item is finished, because older clients repeat only that', async () => {
        const locked = await delivered(), stuck = await delivered(), dying = await delivered({ profile: 'jobs' });
        const acks = [ackOf(locked.message, 'completed'), ackOf(stuck.message, 'failed'), ackOf(dying.message, 'dlq')];
        const next = { queue: unique() };
        await untilAnswered('the push', () => c.queen.pushItems([{ ...next, transactionId: 'a', payload: 1 }]), ({ status }) => status === 201);
        const restore = await slow([WRITES.cursor(stuck.queue), WRITES.letter(dying.queue)]);
        const unlock = await hold(c.instance, lockCursorsSql(locked.queue));
        try {
            for (const body of [{ acknowledgments: acks.slice(0, 1), answer: 'counts' }, { acknowledgments: acks }, { acknowledgments: acks, next }]) {
                const { status, headers, json } = await untilAnswered('an answer without an outage', () => c.queen.post('/api/v1/ack/batch', body),
                    ({ text }) => !text.includes('database unavailable'));
                assert.deepEqual([status, headers['retry-after'], json], [503, '1', OUTCOME_UNKNOWN]);
            }
        } finally {
            await unlock();
            await restore();
        }
        await untilAnswered('the repeat succeeds', () => c.queen.ackBatch(acks), ({ status, json }) => status === 200 && json.every(({ success }) => success));
        await c.queen.take(next.queue, ['a'], {}, { waitMs: 60000 });
    });

    it('delivers nothing for next, which would wait while the client repeats its acks', async () => {
        const stuck = await delivered(), free = await delivered();
        const body = { acknowledgments: [ackOf(stuck.message, 'failed'), ackOf(free.message, 'retry')], next: { queue: free.queue } };
        const release = await slow([WRITES.cursor(stuck.queue)]);
        try {
            const { json } = await untilAnswered('200, with the free group finished', () => c.queen.post('/api/v1/ack/batch', body), (answer) => answer.json.results?.[1].success);
            assert.match(json.results[0].error, NOT_FINISHED);
            assert.equal(json.next, null);
        } finally {
            await release();
        }
    });
});

describe('a call whose last try loses its connection', () => {
    const CUT = 'perform pg_terminate_backend(pg_backend_pid()); perform pg_sleep(10)';

    it('gets 503 on each route', async () => {
        const { queue, message } = await delivered(), other = unique();
        const dead = await delivered();
        await untilAnswered('the dead letter', () => c.queen.ack(ackOf(dead.message, 'dlq')), ({ json }) => json[0]?.dlq);
        const { json: { messages: [letter] } } = await untilAnswered('its id', () => c.queen.dlq({ queue: dead.queue }), ({ status }) => status === 200);
        const restore = await beforeWrites(c.instance, [WRITES.cursor(queue), WRITES.queue(other), WRITES.letterRemoval], CUT);
        try {
            for (const [route, body] of [
                [`lease/${message.leaseId}/extend`, { seconds: 2 * HOUR }],
                ['transaction', { operations: [{ type: 'ack', ...ackOf(message, 'completed') }] }],
                ['configure', { queue: other, options: {} }],
                [`dlq/${letter.id}/replay`, {}],
            ]) {
                const answer = await c.queen.post(`/api/v1/${route}`, body);
                assert.deepEqual([route, answer.status, answer.headers['retry-after']], [route, 503, '1'], answer.text);
            }
        } finally {
            await restore();
        }
    });
});
