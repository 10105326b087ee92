// A database whose defaults change how PostgreSQL reads SQL and writes values.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { jobQueue, jobRoutes } from '../../lib/jobs.mjs';
import { databaseUrl, psql, startPgBouncer, startPostgres } from '../../lib/postgres.mjs';
import { Queen, TIME, unique } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

const DEFAULTS = {
    standard_conforming_strings: 'off',
    backslash_quote: 'off',
    array_nulls: 'off',
    transform_null_equals: 'on',
    quote_all_identifiers: 'on',
    bytea_output: 'escape',
    extra_float_digits: '-15',
    DateStyle: 'German, DMY',
    IntervalStyle: 'sql_standard',
    TimeZone: 'Asia/Kathmandu',
    client_encoding: 'LATIN1',
    search_path: '',
    default_transaction_isolation: 'serializable',
    'plpgsql.extra_errors': 'all',
};
const SOON = { waitMs: 60000 };

let server;
before(async () => {
    server = await startPostgres();
    await server.psql(Object.entries(DEFAULTS).map(([name, value]) => `alter role queen set ${name} = '${value}'`).join(';'));
});
after(() => server?.remove());

for (const mode of ['transaction', null]) {
    describe(mode ? 'behind a transaction pooler' : 'on a direct connection', () => {
        let pooler, queen, url;
        before(async () => {
            pooler = mode && await startPgBouncer(server, mode);
            url = databaseUrl([pooler ?? server]);
            queen = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url } }));
        });
        after(async () => {
            queen?.close();
            await queen?.instance.stop();
            await pooler?.remove();
        });

        async function read(target) {
            const answer = await queen.get(target);
            assert.equal(answer.status, 200, `${target}: ${answer.text}`);
            return answer;
        }

        it('lists queues, groups and dead letters', async () => {
            const queue = unique('Ω\\"');
            await deadLetters(queen, queue, ['a']);
            const listed = (await read('/api/v1/resources/queues')).json.queues.find(({ name }) => name === queue);
            assert.match(listed.createdAt, TIME);
            assert.match((await queen.dlq({ queue })).json.messages[0].failedAt, TIME);
            for (const route of ['consumer-groups', 'status', 'status/analytics', 'resources/jobs', 'resources/overview', 'resources/queue-options']) {
                assert.ok((await read(`/api/v1/${route}`)).json);
            }
        });

        it('delivers a delayed push', async () => {
            const queue = unique();
            const answer = await queen.pushItems([{ queue, transactionId: 'a', payload: 1, delaySeconds: 0.05 }]);
            assert.equal(answer.status, 201, answer.text);
            await (await queen.take(queue, ['a'], {}, SOON)).complete();
        });

        it('makes a dead letter of a message that nobody has popped', async () => {
            const queue = unique();
            await queen.push(queue, ['a']);
            const [{ partitionId }] = (await read(`/api/v1/messages?queue=${queue}`)).json.messages;
            const answer = await queen.post(`/api/v1/messages/${partitionId}/a/dlq`, {});
            assert.equal(answer.status, 200, answer.text);
        });

        it('pops by namespace, and cancels a job', async () => {
            const namespace = unique('n');
            await queen.push(`${namespace}.task`, ['a']);
            const answer = await queen.popDiscover({ namespace });
            assert.equal(answer.json?.messages?.[0].transactionId, 'a', answer.text);
            const queue = await jobQueue(queen, ['a', 'b']);
            const cancelled = await jobRoutes(queen, queue).cancel('a');
            assert.equal(cancelled.status, 200, cancelled.text);
            await queen.take(queue, ['b'], { batch: 2 });
        });

        it("takes queen.push, queen.add and queen.once from the application's session", async () => {
            const queue = await jobQueue(queen, []), now = Date.now() / 1000;
            await psql(url, `select queen.push('${queue}', 'Default', '1'::json, 'a', 0.05)`);
            await queen.take(queue, ['a'], {}, SOON);
            await psql(url, `select queen.add('${queue}', '1', '{"transactionId": "b", "deliverAt": ${now}, "uniqueKey": "k", "headers": {"h": "v"}}')`);
            const [job] = (await queen.take(queue, ['b'], {}, SOON)).messages;
            assert.equal(job.headers.h, 'v');
            const once = () => psql(url, `select queen.once('${job.partitionId}', ${job.offset}, '${job.consumerGroup}', 'b')`);
            assert.deepEqual([await once(), await once()], ['t', 'f']);
            await assert.rejects(psql(url, `select queen.add('${queue}', '1', '{"delaySeconds": "1x5"}')`), /delaySeconds must be a number/);
        });

        it('passes the checks of queenctl doctor', async () => {
            const { output } = await queenctl(url, ['doctor']);
            assert.match(output, /ok: +schema/);
            assert.doesNotMatch(output, /ERROR|WARNING|nonstandard/);
        });

        if (!mode) return;
        it("leaves the settings of the pool's sessions alone", async () => {
            for (let i = 0; i < 5; i++) assert.equal(await psql(url, "select current_setting('array_nulls') || current_setting('bytea_output')"), 'offescape');
        });
    });
}
