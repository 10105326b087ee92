// A reader of the feed after the database has lost commits.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { runScript } from '../../deploy/lib/script.mjs';
import { feedEntries, feedPage, idsOf } from '../../lib/feed.mjs';
import { purgeFeeds } from '../../lib/internals/feed.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';

const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
const send = (body, options) => c.queen.post('/api/v1/feed', body, options);
const ids = async (body) => idsOf(await feedEntries(c.queen, body));

async function pushEach(queue, letters) {
    for (const id of letters) await c.queen.push(queue, [id], 'p');
}

/* What a reader stores after it has read all of a queue. */
async function placeIn(queue, options) {
    const { next, entries } = await feedPage(c.queen, { from: 'earliest', queues: [queue] }, options);
    return { from: next, previousTs: entries.at(-1).ts, queues: [queue] };
}

async function assertChanged(place, options) {
    const { status, json } = await send({ ...place, maxWaitMs: 30000 }, options);
    assert.deepEqual([status, json.error, json.code], [409, 'HISTORY_CHANGED', 'HISTORY_CHANGED']);
}

async function whileDown(action) {
    await c.instance.down();
    action();
    await c.instance.up();
}

/* Each takes a backup, and resolves to the function that goes back to it. */
const BACKUPS = {
    async 'a dump'() {
        const archive = `${c.instance.runDir}/queen.dump`;
        runScript(c.instance, 0, ['backup', archive]);
        return () => whileDown(() => runScript(c.instance, 0, ['restore', archive]));
    },
    async 'a copy of the files'() {
        const data = await c.instance.psql('show data_directory');
        await whileDown(() => execFileSync('cp', ['-a', data, `${data}.copy`]));
        return () => whileDown(() => {
            fs.rmSync(data, { recursive: true });
            fs.renameSync(`${data}.copy`, data);
        });
    },
};

describe('the place of a reader', () => {
    it('is checked to the microsecond, also behind entries that its filter has passed', async () => {
        const queue = unique();
        await pushEach(queue, 'ab');
        await pushEach(unique(), 'xyz');
        const place = await placeIn(queue);
        await pushEach(queue, 'c');
        assert.equal(await ids(place), 'c');
        await assertChanged({ ...place, previousTs: place.previousTs.replace(/\d(?=Z)/, (digit) => digit ^ 1) });
        await assertChanged({ ...place, previousTs: (await placeIn(queue)).previousTs });
    });

    it('holds after its last entry is deleted', async () => {
        const queue = unique();
        await pushEach(queue, 'a');
        const place = await placeIn(queue);
        await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
        await purgeFeeds(c.instance);
        await pushEach(queue, 'b');
        assert.equal(await ids(place), 'b');
    });

    it('needs a position and a time', async () => {
        const previousTs = '2026-03-01T12:00:00.000000Z';
        assertError(await send({ previousTs }), 400, /previousTs needs a position in from/);
        assertError(await send({ from: 2, previousTs: 'soon' }), 400, /previousTs/);
        const first = await send({ from: 'earliest', previousTs });
        assert.equal(first.status, 200);
        assert.match(first.headers['queen-warning'], /previousTs has no entry before/);
    });

    for (const [kind, backUp] of Object.entries(BACKUPS)) {
        it(`misses nothing after the restore of ${kind}, and tells of it`, async () => {
            const [queue, quiet] = [unique(), unique()];
            const other = { headers: { 'X-Queen-Tenant': randomUUID() } };
            await c.queen.post('/api/v1/push', { items: [{ queue, payload: 1 }] }, other);
            await pushEach(quiet, 'q');
            await pushEach(queue, '0');
            const saved = await placeIn(queue);
            const restore = await backUp();
            await pushEach(queue, '12345');
            const [lost, unharmed, begunLater] = [await placeIn(queue), await placeIn(quiet), await placeIn(queue, other)];
            await restore();

            const bare = { ...lost, previousTs: null };
            assert.equal(await ids(bare), '');
            await pushEach(queue, 'abcdefg');
            assert.equal(await ids(bare), 'a b c d e f g');
            await assertChanged(lost);
            assert.deepEqual([await ids(saved), await ids(unharmed)], ['a b c d e f g', '']);

            // The backup does not have the other tenant's feed.
            await assertChanged(begunLater, other);
            assertError(await send({ from: begunLater.from }, other), 400, /has not given/);

            // A deleted entry is told from a lost one.
            await c.queen.request('DELETE', `/api/v1/queues/${queue}/clear`);
            await c.queen.request('DELETE', `/api/v1/queues/${quiet}/clear`);
            await purgeFeeds(c.instance);
            await assertChanged(lost);
            assert.deepEqual([await ids(saved), await ids(unharmed)], ['', '']);
        });
    }
});
