// Transactions and key/value writes that arrive together share a commit, and each keeps its own verdict.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { hold } from '../../lib/hold.mjs';
import { signal, startInstance } from '../../lib/instance.mjs';
import { storedCursors } from '../../lib/internals/cursors.mjs';
import { lockNamespaceSql, storedKeys } from '../../lib/internals/kv.mjs';
import { jobQueue } from '../../lib/jobs.mjs';
import { startPgRelay } from '../../lib/pg_relay.mjs';
import { Queen, unique, until, useQueen } from '../../lib/queen.mjs';
import { quiet } from '../../lib/quiet.mjs';
import { sendTogether } from '../../lib/together.mjs';

const COUNT = 24;
const range = (count = COUNT) => Array.from({ length: count }, (_, i) => i);
const put = (ns, key, value, more = {}) => ({ op: 'put', ns, key, value, forever: true, ...more });

describe('group commit', () => {
  const database = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
  let relay, instance, queen;
  before(async () => {
    relay = await startPgRelay(`${database.instance.runDir}/postgres/.s.PGSQL.5432`);
    const url = `host=127.0.0.1 port=${relay.port} user=queen dbname=queen sslmode=disable`;
    instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: url } });
    queen = new Queen(instance);
  });
  after(async () => {
    queen?.close();
    await instance?.stop();
    await relay?.close();
  });

  const keys = async (ns) => (await storedKeys(database.instance, ns)).length;
  const commits = async (ns) => new Set((await storedKeys(database.instance, ns)).filter(({ namespace }) => namespace === ns).map(({ commit }) => commit)).size;
  const stored = async (queue) => (await queen.pop(queue, { batch: 1000 })).json.messages.map((m) => m.transactionId).sort();

  /** Posts the bodies while the worker is stopped, so that it finds them together. Resolves to promises of the answers. */
  async function send(route, bodies) {
    const workers = instance.pids().worker;
    signal(workers, 'SIGSTOP');
    const answers = bodies.map(async (body) => (await queen.post(`/api/v1/${route}`, body)).json);
    await quiet(instance);
    signal(workers, 'SIGCONT');
    return answers;
  }
  const together = async (route, bodies) => Promise.all(await send(route, bodies));

  /** Transactions that each ack a leased message, push to one shared partition, put a key and set a timer. */
  async function steps() {
    const [source, name] = [unique(), unique()];
    await queen.pushItems(range().map((i) => ({ queue: source, partition: `p${i}`, payload: i })));
    const bodies = await Promise.all(range().map(async (i) => {
      const [{ transactionId, partitionId, leaseId }] = (await queen.popPartition(source, `p${i}`, { wait: true })).json.messages;
      return {
        operations: [{ type: 'ack', transactionId, partitionId }, { type: 'push', queue: name, transactionId: `t${i}`, payload: i }],
        requiredLeases: [leaseId],
        kv: [put(name, `k${i}`, i)],
        timers: [{ op: 'schedule', queue: name, key: `timer${i}`, txn: `later${i}`, delaySeconds: 3600, payload: { i } }],
      };
    }));
    const ids = bodies.map((body) => body.operations[0].partitionId);
    const acked = async () => (await storedCursors(database.instance)).filter(({ committed, partitionId }) => committed === 0 && ids.includes(partitionId)).length;
    return { name, bodies, acked };
  }

  it('transactions share commits and get their own results', async () => {
    const { name, bodies, acked } = await steps();
    const answers = await together('transaction', bodies);
    answers.forEach((answer, i) => {
      assert.equal(answer.success, true, answer.error);
      const [, push, kv, timer] = answer.results;
      assert.deepEqual([push.transactionId, kv.index, kv.key, kv.value, timer.status], [`t${i}`, 2, `k${i}`, i, 'scheduled']);
    });
    assert.equal(new Set(answers.map((answer) => answer.transactionId)).size, COUNT);
    assert.deepEqual(await stored(name), range().map((i) => `t${i}`).sort());
    assert.equal(await acked(), COUNT);
    assert.ok((await commits(name)) < COUNT);
  });

  const FAULTS = {
    rejected_ack: (body, neighbour) => (body.requiredLeases = neighbour.requiredLeases),
    kv_precondition: (body) => Object.assign(body.kv[0], { expect: 7, required: true }),
    bad_request: (body) => delete body.kv[0].forever,
    duplicate: (body) => (body.operations[1].transactionId = 'old'),
  };
  for (const [reason, spoil] of Object.entries(FAULTS)) {
    it(`${reason} rolls back only the transactions at fault`, async () => {
      const { name, bodies, acked } = await steps();
      await queen.push(name, ['old']);
      const [first, second] = structuredClone([bodies[11], bodies[12]]);
      spoil(bodies[11], second);
      spoil(bodies[12], first);
      const answers = await together('transaction', bodies);
      assert.deepEqual(answers.map((answer) => answer.reason), range().map((i) => (i === 11 || i === 12 ? reason : undefined)));
      assert.deepEqual([await keys(name), await acked(), (await stored(name)).length], [COUNT - 2, COUNT - 2, COUNT - 1]);
    });
  }

  it('only one of the transactions that push the same id commits', async () => {
    const queue = unique();
    const answers = await together('transaction', range().map((i) => ({ operations: [{ type: 'push', queue, transactionId: `t${i >> 2}`, payload: i }] })));
    assert.equal(answers.filter((answer) => answer.success).length, COUNT / 4);
    assert.deepEqual(await stored(queue), range(COUNT / 4).map((i) => `t${i}`));
  });

  it('a transaction that waits for a lock does not hold up its neighbours', async () => {
    const { name, bodies } = await steps();
    await queen.post('/api/v1/kv', [put(name, 'k12', 0)]);
    const release = await hold(database.instance, lockNamespaceSql(name));
    const answers = await send('transaction', bodies);
    const neighbours = await Promise.all(answers.filter((_, i) => i !== 12)).finally(release);
    for (const answer of [...neighbours, await answers[12]]) assert.equal(answer.success, true, answer.error);
  });

  for (const when of ['before', 'after']) {
    it(`each transaction applies once when the connection breaks ${when} the commit`, async () => {
      const { name, bodies, acked } = await steps();
      relay.cut('transaction', when, 3);
      for (const answer of await together('transaction', bodies)) assert.equal(answer.success, true, answer.error);
      assert.deepEqual([relay.hits, await acked(), (await stored(name)).length], [3, COUNT, COUNT]);
    });
  }

  it('key/value calls share commits and get their own results', async () => {
    const ns = unique();
    const bodies = range().map((i) => [put(ns, `b${i}`, i), put(ns, `a${i}`, 0, { expect: 5, required: i === 12 })]);
    (await together('kv', bodies)).forEach((answer, i) => {
      if (i === 12) assert.deepEqual([answer.reason, answer.failedIndex], ['kv_precondition', 1]);
      else assert.deepEqual(answer.results.map((r) => [r.index, r.key, r.applied]), [[0, `b${i}`, true], [1, `a${i}`, false]]);
    });
    assert.equal(await keys(ns), COUNT - 1);
    assert.ok((await commits(ns)) < COUNT - 1);
  });

  for (const [route, bodyOf] of [['kv', (kv) => kv], ['transaction', (kv) => ({ operations: [], kv })]]) {
    it(`${route} calls share a commit only within a tenant`, async () => {
      const ns = unique();
      const tenants = [randomUUID(), '', randomUUID()];
      await sendTogether(database.instance, range(6).map((i) => ({ target: `/api/v1/${route}`, tenant: tenants[i % 3], body: bodyOf([put(ns, `k${i}`, i)]) })));
      for (const [i, tenant] of tenants.entries()) {
        const { json } = await database.queen.post('/api/v1/resources/kv/list', { namespace: ns }, { headers: { 'x-queen-tenant': tenant } });
        assert.deepEqual(json.rows.map((row) => row.key), [`k${i}`, `k${i + 3}`]);
        assert.equal(await commits(tenant ? `${tenant}/${ns}` : ns), 1);
      }
    });
  }

  it('increments of one key all count, and none is repeated after a lost answer', async () => {
    const ns = unique();
    const incr = (key) => [{ op: 'incr', ns, key, delta: 1, forever: true }];
    const answers = await together('kv', range().map(() => incr('shared')));
    assert.deepEqual(answers.map((answer) => answer.results[0].value - 1).sort((a, b) => a - b), range());
    relay.cut('kv_call', 'after', 2);
    const lost = (await together('kv', range().map((i) => incr(`k${i}`)))).filter((answer) => !answer.results);
    assert.ok(lost.length > 0);
    for (const answer of lost) assert.match(JSON.stringify(answer), /unknown/);
    assert.equal((await storedKeys(database.instance, ns)).filter(({ value }) => value === '1').length, COUNT);
  });

  it('transactions that share a commit do not give up their unique keys', async () => {
    const queue = await jobQueue(queen, []);
    const keyed = (kv) => ({ operations: [{ type: 'push', queue, uniqueKey: unique(), payload: 1 }], kv: [kv] });
    relay.cut('push_keys_abandon', 'before');
    // Each claims its key first, so they may reach the batcher apart.
    await until(async () => {
      const ns = unique();
      for (const answer of await together('transaction', range().map((i) => keyed(put(ns, `k${i}`, i))))) assert.equal(answer.success, true, answer.error);
      return (await commits(ns)) < COUNT;
    }, 'transactions share a commit');
    await quiet(instance, database.instance);
    assert.equal(relay.hits, 0);
    await queen.post('/api/v1/transaction', keyed(put(unique(), 'absent', 1, { expect: 7, required: true })));
    await until(() => relay.hits === 1, 'a transaction that is rolled back gives up its key');
  });
});
