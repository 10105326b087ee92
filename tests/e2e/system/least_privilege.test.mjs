// The broker under a database role that owns nothing, set up as docs/security.md describes.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { OUTDATE_FUNCTION, RECORD_CHANGES, SCHEMA_CHANGES } from '../../lib/internals/migrations.mjs';
import { databaseUrl, psql, startPostgres } from '../../lib/postgres.mjs';
import { Queen } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';
import * as schedules from '../../lib/schedules.mjs';

const ROLE = 'Queen-App'; // needs quoting

async function expectCtl(url, args, code, pattern) {
    const result = await queenctl(url, args);
    assert.match(result.output, pattern);
    assert.equal(result.code, code);
}

describe('least privilege', () => {
    let server, owner, app, instance, queen;
    before(async () => {
        server = await startPostgres();
        await server.psql(`create role queen_owner login; create role "${ROLE}" login`);
        await server.psql('create database queen owner queen_owner');
        [owner, app] = ['queen_owner', ROLE].map((user) => databaseUrl([server], { user, database: 'queen' }));
        await psql(owner, 'revoke temporary on database queen from public; alter default privileges revoke execute on functions from public');
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
        await server?.remove();
    });

    it('grant says what is missing', async () => {
        await expectCtl(owner, ['grant', ROLE], 1, /migrate first/);
        await expectCtl(owner, ['migrate'], 0, /applied/);
        await expectCtl(app, ['doctor'], 1, /privileges: .*Run queenctl grant Queen-App/);
        await expectCtl(owner, ['grant', 'public'], 1, /no such role/);
        await expectCtl(owner, ['grant', 'queen'], 1, /can act as the owner/);
        await expectCtl(app, ['grant', ROLE], 1, /connect as queen_owner/);
        await expectCtl(owner, ['grant', ROLE], 0, /can now run/);
    });

    it('the role runs the broker', async () => {
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: app, RETENTION_INTERVAL: '100' } });
        queen = new Queen(instance);
        await queen.push('q', ['a']);
        await (await queen.take('q', ['a'])).complete();
        const answer = await queen.post('/api/v1/transaction', {
            operations: [{ type: 'push', queue: 'q', payload: {} }],
            kv: [{ op: 'incr', ns: 'n', key: 'k', delta: 1, forever: true }],
            timers: [{ op: 'schedule', queue: 'later', timerKey: 'k', delayMs: 1, txn: 't', payload: 'e30=' }],
        });
        assert.equal(answer.json.success, true, answer.text);
        await queen.take('later', ['t'], {}, { waitMs: 20000 });
        assert.equal((await queen.get('/api/v1/status')).status, 200);
        assert.equal((await queen.delete('q')).status, 200);
    });

    it('the role pauses, limits, schedules, searches and ends a lease', async () => {
        const call = async (method, target, body) => {
            const answer = await queen.request(method, `/api/v1/${target}`, { body: JSON.stringify(body) });
            assert.equal(answer.status, 200, `${method} ${target}: ${answer.text}`);
            return answer.json;
        };
        const group = { consumerGroup: 'g' };
        await queen.configure('flow', { retryDelay: 0, maxConcurrency: 1, rateLimit: { messages: 2, perSeconds: 3600 } });
        await schedules.put(queen, 'flow', 'k');
        await schedules.makeDue(instance, 'flow', 0);
        await schedules.fired(queen, 'flow', 'k', 0);
        const tick = `k@${schedules.past(0)}`;
        await call('POST', 'consumer-groups/g/queues/flow/configure', { options: { retryLimit: 9 } });
        await call('POST', 'consumer-groups/g/queues/flow/pause');
        await queen.nothing('flow', group);
        await call('POST', 'consumer-groups/g/queues/flow/resume');
        await queen.take('flow', [tick], group);
        assert.equal((await call('POST', 'consumer-groups/g/queues/flow/partitions/Default/end-lease')).ended, true);
        await (await queen.take('flow', [tick], group)).ack([[tick, 'failed', 'declined']]);
        const { partitions: [{ state, lastError }], schedules: { count } } = await call('GET', 'resources/queues/flow/why');
        assert.deepEqual([state, lastError.error, count], ['rate_limit', 'declined', 1]);
        assert.equal((await call('GET', `messages/search?queue=flow&transactionId=${tick}`)).messages.length, 1);
        for (const target of ['schedules', 'resources/queue-options', 'resources/activity?queue=flow']) await call('GET', target);
        assert.equal((await call('POST', 'partitions/changed', { entries: [{ queue: 'flow' }] })).entries[0].partitions.length, 1);
        assert.notEqual((await call('POST', 'feed', { from: 'earliest', queues: ['flow'] })).entries.length, 0);
        assert.equal((await call('DELETE', 'schedules/flow/k')).deleted, true);
        await call('DELETE', 'consumer-groups/g/queues/flow');
    });

    it('no process is denied anything', () => {
        assert.doesNotMatch(instance.log('worker') + instance.log('keeper') + instance.log('flusher'), /permission denied/);
    });

    it('the role cannot change the schema', async () => {
        for (const sql of SCHEMA_CHANGES) {
            await assert.rejects(psql(app, sql), /permission denied|must be owner/);
        }
        await psql(owner, OUTDATE_FUNCTION);
        await expectCtl(app, ['migrate'], 1, /run queenctl migrate as its owner/);
    });

    it('the role cannot edit the record of migrations and functions', async () => {
        for (const sql of RECORD_CHANGES) await assert.rejects(psql(app, sql), /permission denied/, sql);
    });

    it('the grant covers what later migrations create', async () => {
        await psql(owner, "create table queen.later (id serial); create function queen.later_v1() returns int language sql as 'insert into queen.later default values returning id'");
        assert.equal(await psql(app, 'select queen.later_v1()'), '1');
    });
});
