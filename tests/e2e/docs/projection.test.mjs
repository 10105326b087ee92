// Runs the Node consumer of the recipe on projections, with the page's own SQL, options and code.
// The user's database is a second PostgreSQL server, which the test stops.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { checkout, run, startInstance } from '../../lib/instance.mjs';
import { loseLastMessages } from '../../lib/internals/lost_writes.mjs';
import { blocksOf, readPage } from '../../lib/markdown.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, unique, until } from '../../lib/queen.mjs';
import { startExample } from './example.mjs';

const PAGE = 'docs/recipes/projection.md';
const GROUP = 'balances';
const QUEENCTL = path.resolve(checkout, process.env.QUEEN_BUILD_DIR ?? 'build', 'bin/queenctl');
const blockOf = (language) => blocksOf(PAGE).find((block) => block.language === language).text;

/* Writes consumer.mjs with the page's `work` into a folder that has pg. */
function writeConsumer(folder) {
    const example = readPage('docs/examples/consumer.mjs');
    const [work] = /^async function work\(.*?^}\n/ms.exec(example);
    fs.writeFileSync(`${folder}/consumer.mjs`, example.replace(work, () => blockOf('js')));
    fs.symlinkSync(`${checkout}/tests/node_modules`, `${folder}/node_modules`);
    return path.relative(`${checkout}/docs/examples`, `${folder}/consumer.mjs`);
}

describe('the recipe on projections', { timeout: 240000 }, () => {
    let instance, queen, database, folder, program, queue, account;

    const queenctl = (...args) => run(QUEENCTL, args, { env: { QUEENCTL_URL: instance.url } });
    const seek = (...args) => queenctl('seek', queue, '--group', GROUP, '--yes', ...args);
    const book = (...amounts) => queen.pushItems(amounts.map((cents) => ({ queue, partition: account, payload: { cents } })));
    const balance = () => database.psql(`select cents from balances where account = '${account}'`);
    const why = async () => (await queen.get(`/api/v1/resources/queues/${queue}/why`)).text;
    const failures = (consumer) => consumer.lines().filter((line) => line.endsWith(' failed')).length;

    function startConsumer(t, fault) {
        const env = { DATABASE_URL: databaseUrl([database]), LEASE_SECONDS: '1' };
        return startExample(t, instance, [process.execPath, program, queue, GROUP], { env, fault });
    }

    async function assertEndsAt(cents) {
        const depth = `/api/v1/resources/queues/${queue}/depth?group=${GROUP}`;
        await until(async () => (await queen.get(depth)).json.pending === 0, 'the group catches up', 60000);
        assert.equal(await balance(), String(cents));
        assert.deepEqual((await queen.dlq({ queue, consumerGroup: GROUP })).json.messages, []);
    }

    before(async () => {
        [instance, database] = await Promise.all([startInstance({ workers: 1, defaultPause: true }), startPostgres()]);
        queen = new Queen(instance);
        folder = fs.mkdtempSync(`${os.tmpdir()}/projection`);
        program = writeConsumer(folder);
        await database.psql(blockOf('sql'));
    });
    after(async () => {
        queen?.close();
        await Promise.all([instance?.stop(), database?.remove()]);
        if (folder) fs.rmSync(folder, { recursive: true });
    });

    // The queue gives up at once, so only the group's options can keep an event.
    beforeEach(async () => {
        [queue, account] = [unique(), unique()];
        await queen.configure(queue, { retryLimit: 0, retryDelay: 10, maxDeliveries: 1, leaseTime: 1, retryMode: 'later' });
        const [, options] = /queenctl configure bookings -g balances (.*?) >/s.exec(blockOf('sh'));
        await queenctl('configure', queue, '-g', GROUP, ...options.split(/[\s\\]+/));
    });

    it('waits for a database that is down, while another group gives up', async (t) => {
        const consumer = await startConsumer(t);
        await book(1);
        await assertEndsAt(1);

        await database.ctl('stop', '-m', 'immediate');
        await book(10, 100);
        await consumer.until(() => failures(consumer) >= 6);
        const [message] = (await queen.pop(queue, { consumerGroup: 'webhook', batch: 1, wait: true })).json.messages;
        await queen.ack({ ...message, status: 'failed' });
        await database.ctl('start');

        await assertEndsAt(111);
        assert.equal((await queen.dlq({ queue, consumerGroup: 'webhook' })).json.messages.length, 1);
    });

    it('counts an event once when its consumers are killed between the commit and the ack', async (t) => {
        await book(1, 10, 100);
        for (let kill = 0; kill < 3; kill++) {
            const consumer = await startConsumer(t, async (route, _n, example) => {
                if (route !== 'ack') return undefined;
                await example.signal('SIGKILL');
                return (response) => response.destroy();
            });
            assert.equal(await consumer.ended(), 'SIGKILL');
            assert.equal(await balance(), '1');
        }
        await startConsumer(t);
        await assertEndsAt(111);
    });

    it('ignores a rewind and a copy of a copy, with two consumers', async (t) => {
        const consumers = [await startConsumer(t), await startConsumer(t)];
        const completed = () => consumers.flatMap((consumer) => consumer.lines()).filter((line) => line.endsWith(' completed'));
        await book(1);
        for (let replay = 0; replay < 2; replay++) {
            const [message] = (await queen.pop(queue, { consumerGroup: 'webhook', batch: 1, wait: true })).json.messages;
            await queen.ack({ ...message, status: 'dlq' });
            await queenctl('dlq', 'replay', queue, '--all-groups', '--yes');
        }
        await book(10);
        await assertEndsAt(11);

        await seek('--to', 'start');
        await until(() => completed().length >= 8, 'the group receives four events twice', 60000);
        await assertEndsAt(11);
    });

    it('stops at events that a seek has skipped, and goes on after a seek back', async (t) => {
        await book(1, 10, 100);
        await seek('--partition', account, '--offset', '2');
        await startConsumer(t);
        await until(async () => (await why()).includes('offsets 0 to 1 are missing'), 'why shows the gap', 60000);
        assert.equal(await balance(), '');

        await seek('--to', 'start');
        await assertEndsAt(111);
    });

    it('goes on after a seek back when an operator has set an event aside', async (t) => {
        await book(1, 10);
        const [message] = (await queen.pop(queue, { consumerGroup: GROUP, batch: 1, wait: true })).json.messages;
        await queen.ack({ ...message, status: 'dlq' });
        await startConsumer(t);
        await until(async () => (await why()).includes('offsets 0 to 0 are missing'), 'why shows the gap', 60000);

        await seek('--to', 'start');
        await until(async () => await balance() === '11', 'both events are applied', 60000);
        await queenctl('dlq', 'replay', queue, '--yes');
        await assertEndsAt(11);
    });

    it('applies a message that is linked into two partitions to both', async (t) => {
        await book(1);
        const [{ partitionId, offset }] = (await queen.pop(queue, { consumerGroup: 'router', wait: true })).json.messages;
        const other = unique();
        await queen.post('/api/v1/transaction', { operations: [{ type: 'link', queue, partition: other, from: { partitionId, offset } }] });
        await startConsumer(t);
        await assertEndsAt(1);
        assert.equal(await database.psql(`select cents from balances where account = '${other}'`), '1');
    });

    it('stops at an event that its function refuses', async (t) => {
        await book(1, 'ten', 100);
        const consumer = await startConsumer(t);
        await consumer.until(() => failures(consumer) >= 5);
        assert.match(await why(), /invalid input syntax for type bigint/);
        assert.equal(await balance(), '1');
    });

    it('applies a new event that has the offset of one that Queen has lost', async (t) => {
        await book(1);
        await book(10);
        const first = await startConsumer(t);
        await assertEndsAt(11);
        await first.stop();

        await seek('--partition', account, '--offset', '1');
        await loseLastMessages(instance, account, 1);
        await book(100);
        await startConsumer(t);
        await assertEndsAt(111);
    });
});
