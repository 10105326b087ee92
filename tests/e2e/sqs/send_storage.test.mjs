// Sends when storing is not plain: encryption, a missing key, an outage, and a database that refuses.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { appendedCount } from '../../lib/internals/partitions.mjs';
import { WRITES, beforeWrites } from '../../lib/internals/write_hooks.mjs';
import { jobQueue, wide } from '../../lib/jobs.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, until } from '../../lib/queen.mjs';
import { Sqs } from '../../lib/sqs.mjs';
import { stringAttribute } from '../../lib/sqs_messages.mjs';

const UNAVAILABLE = [503, 'ServiceUnavailable'];
const outcome = ({ status, code }) => [status, code];

describe('storing a send', () => {
    let server, keyed, keyless;
    before(async () => {
        server = await startPostgres();
        const env = { QUEEN_SQS: 'true', QUEEN_DATABASE_URL: databaseUrl([server]), QUEEN_PUSH_SPOOL_AFTER_MS: '0', QUEEN_REQUEST_TIMEOUT_MS: '10000' };
        keyed = new Queen(await startInstance({ workers: 1, env: { ...env, QUEEN_ENCRYPTION_KEY: 'a1'.repeat(32) } }));
        keyless = new Queen(await startInstance({ workers: 1, env }));
    }, { timeout: 120000 });
    after(async () => {
        for (const host of [keyed, keyless]) {
            host?.close();
            await host?.instance.stop();
        }
        await server?.remove();
    });
    const send = (host, name, input) => new Sqs(host).call('SendMessage', { QueueUrl: name, MessageBody: 'secret', ...input });
    const sendBatch = (host, name) => new Sqs(host).call('SendMessageBatch', { QueueUrl: name, Entries: [{ Id: 'a', MessageBody: 'a' }, { Id: 'b', MessageBody: '' }] });

    it('encrypts the body, and a host without the key stores nothing', async () => {
        const name = await jobQueue(keyed, [], { encryptionEnabled: true }), MessageAttributes = { k: stringAttribute('v') }, large = { k: stringAttribute('v'.repeat(9000)) };
        for (const attributes of [MessageAttributes, large]) assert.equal((await send(keyed, name, { MessageAttributes: attributes })).status, 200);
        const { messages } = (await keyless.get(`/api/v1/messages?queue=${name}`)).json;
        for (const { partitionId, transactionId } of messages) {
            const { text } = await keyless.get(`/api/v1/messages/${partitionId}/${transactionId}`);
            assert.match(text, /decryptionError/);
            assert.doesNotMatch(text, /secret|vvvv/);
        }
        const { Messages } = await new Sqs(keyed).ok('ReceiveMessage', { QueueUrl: name, MaxNumberOfMessages: 10, MessageAttributeNames: ['All'] });
        assert.deepEqual([messages.length, Messages.map((m) => [m.Body, m.MessageAttributes])], [2, [['secret', MessageAttributes], ['secret', large]]]);

        await until(async () => (await keyless.pushItems([{ queue: name, payload: 1 }])).status === 503, 'the host knows of the key');
        const stored = await appendedCount(server);
        for (const DelaySeconds of [0, 1]) {
            const answer = await send(keyless, name, { DelaySeconds });
            assert.deepEqual(outcome(answer), UNAVAILABLE);
            assert.match(answer.json.message, /QUEEN_ENCRYPTION_KEY/);
        }
        assert.equal(await appendedCount(server), stored);
    });

    it('uses the spool in an outage, unless it has a delay', async () => {
        const name = await jobQueue(keyed, []), ids = [(await send(keyed, name)).json.MessageId];
        await server.ctl('stop', '-m', 'fast');
        const [plain, delayed] = [await send(keyed, name), await send(keyed, name, { DelaySeconds: 900 })];
        await server.ctl('start');
        assert.deepEqual([plain.status, outcome(delayed)], [200, UNAVAILABLE]);
        const popped = [];
        await until(async () => {
            const answer = await keyed.pop(name, wide(10));
            return answer.status === 200 && popped.push(...answer.json.messages.map((m) => m.transactionId)) === 2;
        }, 'the spool has drained');
        assert.deepEqual(popped, [...ids, plain.json.MessageId]);
    });

    for (const [condition, text] of [['check_violation', /not stored/], ['disk_full', /storage_full/]]) {
        it(`fails as a whole on ${condition}, so that the client repeats it`, async (t) => {
            const name = await jobQueue(keyed, []);
            await until(async () => (await keyed.pushItems([{ queue: name, payload: 1 }])).json[0].status === 'queued', 'the spool is not in use');
            t.after(await beforeWrites(server, [WRITES.segment], `raise ${condition}`));
            for (const answer of [await send(keyed, name), await sendBatch(keyed, name)]) {
                assert.deepEqual(outcome(answer), UNAVAILABLE);
                assert.match(answer.json.message, text);
            }
        });
    }
});
