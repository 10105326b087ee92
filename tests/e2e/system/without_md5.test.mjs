// A new installation on a server whose OpenSSL refuses MD5.
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { deadLetters } from '../../lib/dead_letters.mjs';
import { flowKey } from '../../lib/flow_key.mjs';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen, unique } from '../../lib/queen.mjs';
import { refuseMd5 } from '../../lib/without_md5.mjs';

let server, queen;
before(async () => {
    server = await startPostgres({ jit: 'off' });
    await refuseMd5(server);
    queen = new Queen(await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server]) } }));
});
after(async () => {
    queen?.close();
    await queen?.instance.stop();
    await server?.remove();
});

it('files dead letters, and replays one by its address', async () => {
    const queue = unique();
    await deadLetters(queen, queue, ['a', 'b']);
    const letters = async () => (await queen.dlq({ queue })).json.messages;
    const [{ partitionId }] = await letters();
    const replay = await queen.post(`/api/v1/messages/${partitionId}/a/retry`, '');
    assert.equal(replay.status, 200, replay.text);
    assert.deepEqual((await letters()).map((letter) => letter.transactionId), ['b']);
    assert.deepEqual((await queen.pop(queue, { consumerGroup: 'g' })).json.messages.map((message) => message.data), [{ t: 'a' }]);
    assert.equal((await queen.post(`/api/v1/messages/${partitionId}/unknown/retry`, '')).status, 404);
});

it('records traces, and finds those of a message', async () => {
    const queue = unique();
    await queen.push(queue, ['a', 'b']);
    const { partitionId } = await queen.take(queue, ['a', 'b'], { batch: 2 });
    for (const transactionId of ['a', 'b']) {
        assert.equal((await queen.post('/api/v1/traces', { partitionId, transactionId, data: { transactionId } })).status, 201);
    }
    assert.deepEqual((await queen.get(`/api/v1/traces/${partitionId}/b`)).json.traces.map((trace) => trace.data), [{ transactionId: 'b' }]);
});

it('runs a flow to its end, in which a new job replaces a failed one', async () => {
    const flow = await flowKey(queen, { dedupWindowSeconds: 0 });
    await flow.push('a');
    await flow.push('z', { after: 'completed' });
    await flow.ack(await flow.take('a'), 'dlq');
    await flow.is({ a: 'failed', z: 'held' });
    await flow.push('a');
    await flow.ack(await flow.take('a'));
    await flow.ack(await flow.take('z'));
    await flow.is({});
    assert.deepEqual(server.log().match(/could not compute MD5/g), ['could not compute MD5'], 'only the check of the server has failed');
});
