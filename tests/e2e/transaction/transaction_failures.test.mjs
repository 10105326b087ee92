// Transactions when the way to PostgreSQL breaks: an answer that was lost, a statement that never arrived, a server
// that dies under load. A transaction runs once or not at all, and the client is not told otherwise.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { storedKeys, storedValue } from '../../lib/internals/kv.mjs';
import { appendedCount } from '../../lib/internals/partitions.mjs';
import { beforeWrites, WRITES } from '../../lib/internals/write_hooks.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';

const pushOp = (queue, transactionId, more = {}) => ({ type: 'push', queue, transactionId, payload: { t: transactionId }, ...more });
const ackOp = (message, more = {}) => ({ type: 'ack', transactionId: message.transactionId, partitionId: message.partitionId, ...more });

describe('transactions over connections that break', () => {
    const near = useQueen();
    // Each cut lengthens the pause before the next connection, so a try that must succeed needs a distant deadline.
    const far = useFarHost(near, { workers: 1, env: { QUEEN_REQUEST_TIMEOUT_MS: '50000' } });
    const hasty = useFarHost(near, { workers: 1, env: { QUEEN_REQUEST_TIMEOUT_MS: '3000' } });

    /* So that the deadline does not pass while the lane still connects. */
    const connected = () => until(async () => (await hasty.queen.post('/api/v1/transaction', { operations: [pushOp(unique(), 'x')] })).json.success, 'a transaction commits');

    /* One of everything; a second run would show in each part. */
    async function bundle() {
        const [source, target, key] = [unique('src'), unique('dst'), unique('k')];
        await near.queen.configure(target, { dedupWindowSeconds: 0 });
        await near.queen.push(source, ['a', 'b']);
        const b = await near.queen.take(source, ['a', 'b'], { batch: 10 });
        const body = { operations: [pushOp(target, 'x'), ackOp(b.messages[0]), ackOp(b.messages[1], { status: 'dlq', error: 'bad' })], requiredLeases: [b.leaseId],
            kv: [{ op: 'incr', ns: 'retry', key, delta: 1, forever: true }], timers: [{ op: 'schedule', queue: target, timerKey: key, delayMs: 3600000, txn: 't', payload: 'e30=' }] };
        const times = async () => {
            const messages = await appendedCount(near.instance, target);
            const value = await storedValue(near.instance, 'retry', key) ?? '0';
            const dead = (await near.queen.dlq({ queue: source })).json.messages.length;
            const left = (await near.queen.pop(source, { batch: 10 })).status === 204;
            return [messages, Number(value), dead, left];
        };
        return { body, times };
    }

    it('an answer that is lost after the commit: the same outcome', async () => {
        const { body, times } = await bundle();
        delete body.operations[2].status; // no dead letter: the first run commits
        far.relay.cut('transaction', 'after');
        const answer = await far.queen.post('/api/v1/transaction', body);
        assert.equal(answer.status, 200, answer.text);
        assert.deepEqual([answer.json.success, answer.json.results.map((r) => r.type)], [true, ['push', 'ack', 'ack', 'kv', 'timer']], answer.text);
        assert.deepEqual([answer.json.results[3].value, answer.json.results[4].status, answer.json.results[4].txn], [1, 'scheduled', 't']);
        assert.equal(far.relay.hits, 1);
        assert.deepEqual(await times(), [1, 1, 0, true]);
    });

    it('the same with a dead letter, whichever run is cut', async () => {
        for (const hits of [1, 2]) {
            const { body, times } = await bundle();
            far.relay.cut('transaction', 'after', hits);
            const answer = await far.queen.post('/api/v1/transaction', body);
            assert.equal(answer.status, 200, answer.text);
            assert.deepEqual(answer.json.results.map((r) => r.dlq), [undefined, false, true, undefined, undefined], answer.text);
            assert.equal(far.relay.hits, hits);
            assert.deepEqual(await times(), [1, 1, 1, true]);
        }
    });

    it('a read of the dead letters that is cut', async () => {
        const { body, times } = await bundle();
        far.relay.cut('transaction_dead_letters', 'after', 2);
        const answer = await far.queen.post('/api/v1/transaction', body);
        assert.equal(answer.json.success, true, answer.text);
        assert.equal(far.relay.hits, 2);
        assert.deepEqual(await times(), [1, 1, 1, true]);
    });

    it('a statement that never arrives', async () => {
        const { body, times } = await bundle();
        far.relay.cut('transaction', 'before', 3);
        const answer = await far.queen.post('/api/v1/transaction', body);
        assert.equal(answer.json.success, true, answer.text);
        assert.equal(far.relay.hits, 3);
        assert.deepEqual(await times(), [1, 1, 1, true]);
    });

    it('a refusal whose answer is lost is found again', async () => {
        const { body, times } = await bundle();
        body.operations.push(ackOp({ transactionId: 'ghost', partitionId: body.operations[1].partitionId }));
        far.relay.cut('transaction', 'after');
        const answer = await far.queen.post('/api/v1/transaction', body);
        assert.deepEqual([answer.status, answer.json.success, answer.json.reason], [200, false, 'rejected_ack'], answer.text);
        assert.deepEqual((await times()).slice(0, 3), [0, 0, 0]);
    });

    it('cut until the deadline: the outcome is unknown, and said to be', async () => {
        const { body, times } = await bundle();
        delete body.operations[2].status;
        await connected();
        hasty.relay.cut('transaction', 'after', 1e9);
        const answer = await hasty.queen.post('/api/v1/transaction', body);
        hasty.relay.cut('transaction', 'after', 0);
        assert.deepEqual([answer.status, answer.json.code, answer.headers['retry-after']], [503, 'outcome_unknown', '1'], answer.text);
        assert.match(answer.json.error, /outcome_unknown/);
        assert.deepEqual(await times(), [1, 1, 0, true]);
    });

    it('a try that is lost, then errors until the deadline: they tell nothing of the first one', async () => {
        const ns = unique('full');
        const freeDisk = await beforeWrites(near.instance, [WRITES.key(ns)], 'raise disk_full');
        await connected();
        hasty.relay.cut('transaction', 'before');
        const answer = await hasty.queen.post('/api/v1/transaction', { kv: [{ op: 'put', ns, key: 'k', value: 1, forever: true }] });
        await freeDisk();
        assert.equal(hasty.relay.hits, 1);
        assert.deepEqual([answer.status, answer.json.code], [503, 'outcome_unknown'], answer.text);
    });
});

describe('transactions and PostgreSQL dying', () => {
    const c = useQueen({ workers: 2, env: { QUEEN_REQUEST_TIMEOUT_MS: '20000', QUEEN_FALLBACK_POLL_MS: '60000' } });
    const post = (body) => c.queen.post('/api/v1/transaction', body);

    it('wakes parked pops: of the queue pushed to, and of the partition whose lease is released', async () => {
        const [queue, other] = [unique(), unique()];
        await c.queen.nothing(other);
        await c.queen.push(queue, ['a', 'b']);
        const b = await c.queen.take(queue, ['a'], { batch: 1 });
        const waits = [c.queen.pop(other, { wait: true, timeout: 20000 }), c.queen.pop(queue, { wait: true, timeout: 20000 })];
        await quiet(c.instance);
        assert.equal((await post({ operations: [ackOp(b.messages[0]), pushOp(other, 'x')], requiredLeases: [b.leaseId] })).json.success, true);
        const got = await Promise.all(waits);
        assert.deepEqual(got.map((a) => a.json.messages[0].transactionId), ['x', 'b']); // without wake-ups both would be 204
    });

    it('PostgreSQL killed under load: what was answered holds, nothing twice, nothing half', async () => {
        const queue = unique();
        await c.queen.configure(queue, { dedupWindowSeconds: 0 }); // a transaction that ran twice would show
        const answers = new Map();
        let stop = false;
        let n = 0;
        const client = async () => {
            while (!stop) {
                const id = `t${n++}`;
                const body = { operations: [pushOp(queue, `${id}-a`), pushOp(queue, `${id}-b`, { partition: 'p' })], kv: [{ op: 'incr', ns: 'txn', key: id, delta: 1, forever: true }] };
                const answer = await post(body).catch((error) => ({ status: 0, text: String(error) }));
                answers.set(id, answer.status === 200 && answer.json.success ? 'committed' : answer.status === 200 ? 'rolled back' : answer.status === 503 && answer.json.code === 'timeout' ? 'nothing' : 'unknown');
            }
        };
        const clients = Array.from({ length: 8 }, client);
        for (let round = 0; round < 2; round++) {
            const [size] = [answers.size];
            await until(() => answers.size > size + 40, 'transactions go through');
            const [postmaster] = c.instance.pids().postmaster;
            process.kill(postmaster, 'SIGKILL');
            await until(() => c.instance.pids().postmaster.some((p) => p !== postmaster), 'PostgreSQL is back', 60000);
            await until(() => c.instance.psql('select 1').catch(() => false), 'it answers', 60000);
        }
        const size = answers.size;
        await until(() => answers.size > size + 40 && [...answers.values()].filter((verdict) => verdict === 'committed').length > 100, 'transactions go through again', 60000);
        stop = true;
        await Promise.all(clients);

        const seen = new Map();
        for (const partition of ['Default', 'p'])
            for (;;) {
                const got = await c.queen.popPartition(queue, partition, { batch: 10000, autoAck: true });
                if (got.status === 204) break;
                for (const m of got.json.messages) seen.set(m.transactionId, (seen.get(m.transactionId) ?? 0) + 1);
            }
        const counts = new Map((await storedKeys(c.instance, 'txn')).map(({ key, value }) => [key, value]));
        let committedCount = 0;
        for (const [id, verdict] of answers) {
            const parts = [seen.get(`${id}-a`) ?? 0, seen.get(`${id}-b`) ?? 0, Number(counts.get(id) ?? 0)];
            assert.ok(parts.every((p) => p === parts[0]) && parts[0] <= 1, `${id} ${verdict}: ${parts}`);
            if (verdict === 'committed') assert.deepEqual(parts, [1, 1, 1], id);
            if (verdict === 'rolled back' || verdict === 'nothing') assert.deepEqual(parts, [0, 0, 0], `${id} ${verdict}`);
            committedCount += verdict === 'committed' ? 1 : 0;
        }
        assert.ok(committedCount > 100, `${committedCount} of ${answers.size}`);
    });

    it('while PostgreSQL is down: held, then done', async () => {
        const queue = unique();
        const [postmaster] = c.instance.pids().postmaster;
        process.kill(postmaster, 'SIGKILL');
        await until(() => !c.instance.pids().postmaster.includes(postmaster), 'PostgreSQL has died');
        const answer = await post({ operations: [pushOp(queue, 'a')] });
        assert.equal(answer.status, 200, answer.text);
        assert.equal(answer.json.success, true);
        const popped = await until(async () => { const p = await c.queen.pop(queue); return p.status === 200 && p; }, 'it is delivered');
        assert.deepEqual(popped.json.messages.map((m) => m.transactionId), ['a']);
    });
});
