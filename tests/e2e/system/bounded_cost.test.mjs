// Large writes and large databases leave no lasting cost: segments stay small, memory is given back,
// and a renewal reads only its own cursors.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { describe, it } from 'node:test';
import { setLeaseId } from '../../lib/internals/cursors.mjs';
import { storedSegments } from '../../lib/internals/segments.mjs';
import { moveCursorsSql, movePartitionSql } from '../../lib/internals/sessions.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';

describe('bounded cost', () => {
  const c = useQueen({ workers: 1 });
  const number = async (sql) => Number(await c.instance.psql(sql));
  const maintenance = (enabled) => c.queen.post('/api/v1/system/maintenance', { enabled });

  const WRITERS = {
    push: (items) => c.queen.pushItems(items),
    transaction: (items) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items }] }),
    'spooled push': async (items) => {
      await maintenance(true);
      assert.equal((await c.queen.pushItems(items)).json[0].status, 'buffered');
      await maintenance(false);
    },
  };
  for (const [name, write] of Object.entries(WRITERS)) {
    it(`a large ${name} is stored as small segments, in order and with its hashes`, async () => {
      const queue = unique();
      const items = Array.from({ length: 500 }, (_, i) => ({ queue, transactionId: `t${i}`, payload: `${i}`.padEnd(1000) }));
      const ids = items.map((item) => item.transactionId);
      await write(items);
      const first = await c.queen.take(queue, ids.slice(0, 45), { batch: 45 }, { waitMs: 20000 });
      assert.equal((await first.ack([['t44', 'completed']]))[0].leaseReleased, true);
      const rest = await c.queen.take(queue, ids.slice(45), { batch: 500 });
      assert.deepEqual(rest.messages.map((m) => m.data), items.slice(45).map((item) => item.payload));
      assert.ok((await storedSegments(c.instance, queue)).every((s) => s.lastOffset - s.firstOffset < 40));
      const again = await c.queen.pushItems(items.slice(45));
      assert.deepEqual(again.json.map((r) => [r.status, r.message_id]), rest.messages.map((m) => ['duplicate', m.id]));
    });
  }

  it('a renewal looks only at the partitions of its lease, and scans when one is forgotten', async () => {
    const [queue, other] = [unique(), unique()];
    for (const partition of ['a', 'b', 'c']) await c.queen.push(queue, [partition], partition);
    await c.queen.push(other, ['x']);
    await c.queen.take(other, ['x']);
    const { leaseId, messages: [{ transactionId, partitionId, partition }] } = (await c.queen.pop(queue, { partitions: 3, batch: 3 })).json;
    // Only a scan of all cursors can find this row.
    await setLeaseId(c.instance, other, leaseId);
    const renewed = async () => (await c.queen.extend(leaseId)).json.renewed;
    assert.equal(await renewed(), 3);
    await c.queen.ack({ transactionId, partitionId, leaseId, status: 'completed' });
    assert.equal(await renewed(), 2);
    await c.queen.push(queue, ['next'], partition);
    await c.queen.take(queue, ['next']);
    assert.deepEqual([await renewed(), await renewed()], [3, 3]);
  });

  for (const [row, move] of [['partition', movePartitionSql], ['cursor', moveCursorsSql]]) {
    it(`a push and an ack follow a ${row}'s row that moves while they wait for it`, async () => {
      const queue = unique();
      await c.queen.push(queue, ['a']);
      const batch = await c.queen.take(queue, ['a']);
      const moved = c.instance.psql(`do $$ begin
        ${move(batch.partitionId)};
        while not exists (select from pg_locks where not granted) loop perform pg_sleep(0.005); end loop; -- the pace of the looks
      end $$`);
      await until(() => number("select count(*) from pg_stat_activity where wait_event = 'PgSleep'"), 'the row is held');
      await Promise.all([c.queen.push(queue, ['b']), batch.complete(), moved]);
      await c.queen.take(queue, ['b'], { batch: 10 });
    });
  }

  it('the worker gives back the memory of a large push and pop', async () => {
    const queue = unique();
    const status = `/proc/${c.instance.pids().worker[0]}/status`;
    const mib = () => Number(/RssAnon:\s*(\d+)/.exec(fs.readFileSync(status, 'utf8'))[1]) / 1024;
    const before = mib();
    const answer = await c.queen.pushItems([{ queue, transactionId: 'large', payload: randomBytes(18 << 20).toString('base64') }]);
    assert.equal(answer.status, 201, answer.text);
    const batch = await c.queen.take(queue, ['large']);
    await until(() => mib() < before + 12, 'the memory is given back');
    await batch.complete();
    await c.queen.push(queue, ['small']);
    await c.queen.take(queue, ['small']);
  });
});
