// The pages of a fetch: nextOffset, hasMore, limit and last.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

describe('a page of a fetch', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_ENCRYPTION_KEY: 'ab'.repeat(32) } });
    const send = (entries, more) => c.queen.post('/api/v1/fetch', { entries, ...more });
    const text = ({ records, nextOffset, hasMore, error }) => (
        `${records.map((record) => record.transactionId).join('')}>${nextOffset} ${error ?? { true: 'more', false: 'end' }[hasMore]}`);
    const read = async (...request) => (await send(...request)).json.entries.map(text);

    /* A queue with the segments abc, de and f. */
    async function filled(options) {
        const queue = unique();
        if (options) await c.queen.configure(queue, options);
        for (const segment of ['abc', 'de', 'f']) await c.queen.push(queue, [...segment]);
        return queue;
    }

    for (const [kind, options] of [['an ordered', undefined], ['an encrypted', { encryptionEnabled: true }], ['a job', { profile: 'jobs' }]]) {
        it(`has a limit, or the newest records, in ${kind} queue`, async () => {
            const queue = await filled(options);
            const pages = (...entries) => read(entries.map((entry) => ({ queue, ...entry })));
            assert.deepEqual(await pages({ offset: 0 }, { offset: 1, limit: 1 }, { offset: 2, limit: 2 }, { offset: 4, limit: 2 }, { offset: 6, limit: 2 }),
                ['abcdef>6 end', 'b>2 more', 'cd>4 more', 'ef>6 end', '>6 end']);
            assert.deepEqual(await pages({ last: 1 }, { last: 2 }, { last: 4 }, { last: 20000 }, { last: 4, limit: 2 }),
                ['f>6 end', 'ef>6 end', 'cdef>6 end', 'abcdef>6 end', 'cd>4 more']);
            assert.deepEqual((await send([{ queue, last: 1 }])).json.entries[0].records[0].payload, { t: 'f' });
        });
    }

    it('says when the default size has cut it, and the next one completes it', async () => {
        const queue = unique();
        for (let i = 0; i < 7; i++) {
            await c.queen.pushItems(Array.from({ length: 100 }, () => ({ queue, payload: randomBytes(2000).toString('base64') })));
        }
        for (const start of [{ offset: 0 }, { last: 700 }]) {
            const [first] = (await send([{ queue, ...start }])).json.entries;
            const [second] = (await send([{ queue, offset: first.nextOffset }])).json.entries;
            assert.deepEqual([first.hasMore, second.hasMore, second.nextOffset], [true, false, 700]);
            assert.deepEqual([...first.records, ...second.records].map(({ offset }) => offset), [...Array(700).keys()]);
        }
    });

    it('says when maxBytes has kept out the newest records', async () => {
        const entry = { queue: await filled(), last: 4 };
        assert.deepEqual(await read([entry, entry, entry], { maxBytes: 5 * 9 + 1 }), ['cdef>6 end', 'cd>4 more', '>2 more']);
        assert.deepEqual(await read([{ ...entry, maxBytes: 1 }]), ['c>3 more']);
    });

    it('has only what is in the log, and does not move after an error', async () => {
        const queue = await filled();
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        assert.deepEqual(await read([{ queue, last: 3 }]), ['>6 end']);
        await c.queen.pushItems([{ queue, transactionId: 'g', payload: 1 }, { queue, transactionId: 'h', payload: 1, delaySeconds: 3600 }]);
        const { entries } = (await send([
            { queue, last: 3 }, { queue, partition: 'new', last: 3 }, { queue: unique(), last: 3 }, { queue, offset: 2 }, { queue, offset: 9 },
        ])).json;
        assert.deepEqual(entries.map(text), ['g>7 end', '>0 end', '>0 UNKNOWN_TOPIC_OR_PARTITION', '>2 OFFSET_OUT_OF_RANGE', '>9 OFFSET_OUT_OF_RANGE']);
        assert.ok(entries.every(({ hasMore }) => hasMore === false));
    });

    it('ends where a job partition takes over the offsets of Default', async () => {
        const queue = await filled();
        for (const [leaseScope, id] of [['message', 'g'], ['partition', 'x'], ['message', 'h']]) {
            await c.queen.configure(queue, { leaseScope });
            await c.queen.push(queue, [id]);
        }
        assert.deepEqual(await read([{ queue, last: 4 }, { queue, offset: 6 }]), ['ef>6 more', 'gh>8 end']);
    });

    it('waits for a first record, but not once it is full', async () => {
        const queue = await filled(), wait = { maxWaitMs: 30000, minBytes: 1000 };
        const full = Promise.all([read([{ queue, offset: 4, limit: 2 }], wait), read([{ queue, last: 1 }], wait)]);
        const waiting = read([{ queue, partition: 'new', last: 2 }], { maxWaitMs: 30000 });
        await quiet(c.instance);
        await c.queen.push(queue, ['g']);
        await c.queen.push(queue, [...'xyz'], 'new');
        assert.deepEqual([...await full, await waiting], [['ef>6 end'], ['f>6 end'], ['yz>3 end']]);
    });

    it('refuses a bad last or limit, and last beside an offset', async () => {
        const queue = await filled();
        for (const last of [0, -1, 1.5, 'all', true, 2 ** 31]) assertError(await send([{ queue, last }]), 400, /entry 0: last /);
        for (const limit of [0, -1, 1.5, 'all']) assertError(await send([{ queue, offset: 0, limit }]), 400, /limit .*10000/);
        assertError(await send([{ queue, offset: 0, last: 1 }]), 400, /last cannot be combined/);
        assert.match((await send([{ queue, offset: 0, limit: 10001 }])).headers['queen-warning'], /limit .*10000/);
    });

    it('ignores previousTs at offset 0, with a warning', async () => {
        const queue = await filled();
        for (const field of [{ previousTs: '2020-01-01T00:00:00Z' }]) {
            const entries = [{ queue, offset: 0, ...field }], warning = new RegExp(`${Object.keys(field)} .*ignored`);
            const answer = await send(entries);
            assert.deepEqual(answer.json.entries?.map(text), ['abcdef>6 end']);
            assert.match(answer.headers['queen-warning'], warning);
            const strict = { body: JSON.stringify({ entries }), headers: { Prefer: 'handling=strict' } };
            assertError(await c.queen.request('POST', '/api/v1/fetch', strict), 400, warning);
        }
    });
});
