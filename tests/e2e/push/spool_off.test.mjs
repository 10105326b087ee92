// A stop that leaves spooled messages, and a host with QUEEN_SPOOL=false.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { checkout, run, startInstance } from '../../lib/instance.mjs';
import { STOP_SEGMENT_WRITES } from '../../lib/internals/log_locks.mjs';
import { Queen, until } from '../../lib/queen.mjs';

describe('a host without a persistent disk', { timeout: 180000 }, () => {
    let instance, queen;
    const postgres = (command) => run(`${checkout}/deploy/private-postgres.sh`, [command, instance.runDir], { env: instance.env });
    const down = () => run('sh', ['-c', '"$0" down 2>&1', `${checkout}/deploy/queen.sh`], { env: instance.env });
    const maintenance = (enabled) => queen.post('/api/v1/system/maintenance', { enabled });
    const item = (queue, more) => ({ queue, payload: 1, ...more });
    const sqs = (action, body) => queen.post('/', { QueueUrl: `${instance.url}/000000000000/jobs`, ...body },
        { headers: { 'x-amz-target': `AmazonSQS.${action}` } });

    async function assertRefused(...more) {
        for (const items of [
            [item('plain')],
            [item('plain', { partition: 'a' }), item('plain', { partition: 'b' }), item('jobs')],
            [item('limited')],
            [item('jobs', { uniqueKey: 'key' })],
            ...more,
        ]) {
            const { status, json, headers } = await queen.pushItems(items);
            assert.deepEqual([status, json.code, headers['retry-after']], [503, 'spool_off', '1'], JSON.stringify([items, json]));
        }
        for (const answer of [await sqs('SendMessage', { MessageBody: 'a' }), await sqs('SendMessageBatch', { Entries: [{ Id: 'a', MessageBody: 'a' }] })]) {
            assert.equal(answer.status, 503);
            assert.match(answer.text, /ServiceUnavailable.*the spool is off/);
        }
    }

    before(async () => {
        instance = await startInstance({ workers: 1, env: { QUEEN_PUSH_SPOOL_AFTER_MS: '0', QUEEN_SQS: 'true' } });
        queen = new Queen(instance);
        await Promise.all([queen.configure('limited', { maxSize: 3 }), ...['jobs', 'keyed'].map((queue) => queen.configure(queue, { profile: 'jobs' }))]);
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
    });

    it('a stop does not warn of messages that have left the spool', async () => {
        await maintenance(true);
        assert.equal((await queen.pushItems([item('drained', { transactionId: 'd' })])).json[0].status, 'buffered');
        await maintenance(false);
        await until(async () => (await queen.pushItems([item('drained')])).json[0].status === 'queued', 'the spool is drained');
        assert.doesNotMatch(await down(), /WARNING/);
        await instance.up();
    });

    it('a stop warns of spooled messages, and still exits with 0', async () => {
        await maintenance(true);
        assert.equal((await queen.pushItems([item('earlier', { transactionId: 'e' })])).json[0].status, 'buffered');
        assert.match(await down(), /WARNING: accepted messages are still in the spool, .*LOST/);
        assert.match(instance.log('keeper'), /stops with accepted messages .*: at least 1/);
    });

    it('with the spool off, pushes get 503 in maintenance', async () => {
        instance.env.QUEEN_SPOOL = 'false';
        await instance.up();
        assert.match((await maintenance(true)).json.message, /pushes get 503/);
        await assertRefused(...['plain', 'limited'].map((queue) => [item(queue), item(queue, { delaySeconds: 0.1 })]));
    });

    it('the earlier spool is still drained', async () => {
        await maintenance(false);
        await queen.take('earlier', ['e'], {}, { waitMs: 60000 });
    });

    it('pushes get 503 in an outage, and leave nothing behind', async () => {
        await postgres('stop');
        await until(async () => (await queen.servedCounters()).database_connections === 0, 'the worker notices');
        await assertRefused();
        await postgres('start');
        await until(async () => (await queen.get('/health')).status === 200, 'the host recovers');
        for (const queue of ['plain', 'limited', 'jobs']) await queen.nothing(queue);
        const again = await until(async () => (await queen.pushItems([item('jobs', { uniqueKey: 'key' })])).json[0], 'a push is taken');
        assert.equal(again.status, 'queued');
    });

    it('reports show the spool as off, not as broken', async () => {
        assert.equal((await queen.get('/health')).json.spool, 'off');
        assert.equal((await queen.get('/api/v1/system/shared-state')).json.spoolEnabled, false);
        const report = await until(() => instance.queenctl('doctor').catch(() => false), 'every lane has connected again after the outage');
        assert.match(report, /ok: +spool: off/);
        const { text } = await queen.get('/metrics/prometheus');
        for (const name of ['spool_enabled', 'spool_broken', 'push_buffered_total']) assert.match(text, new RegExp(`^queen_${name}\\S* 0$`, 'm'));
    });

    it('pushes get 503 behind a lock that outlasts them, and can be repeated', async (t) => {
        await down();
        instance.env.QUEEN_REQUEST_TIMEOUT_MS = '2000';
        await instance.up();
        const release = await hold(instance, STOP_SEGMENT_WRITES);
        t.after(release);
        const items = [item('plain', { transactionId: 'p' }), item('limited', { transactionId: 'l' }), item('keyed', { transactionId: 'k', uniqueKey: 'key' })];
        for (const { status, text } of await Promise.all(items.map((one) => queen.pushItems([one])))) assert.ok([429, 503].includes(status), text);
        await release();
        for (const one of items) {
            await until(async () => (await queen.pushItems([one])).status === 201, 'the repeat is taken');
            await queen.take(one.queue, [one.transactionId], {}, { waitMs: 60000 });
        }
    });

    it('a stop with an empty spool does not warn', async () => {
        assert.doesNotMatch(await down(), /WARNING/);
        assert.deepEqual(fs.readdirSync(`${instance.runDir}/spool`).filter((name) => name.endsWith('.spool')), []);
    });
});
