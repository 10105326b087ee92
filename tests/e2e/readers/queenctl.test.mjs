// queenctl's commands on reading queues and their sources.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { caughtUp, copies, idsByPartition, newQueue, pushEvents } from '../../lib/readers.mjs';
import { finish } from '../ctl/program.mjs';

describe('queenctl', { concurrency: 4 }, () => {
    const c = useQueen();
    const ctl = (args, options) => finish(c, args, options);
    const queue = (options) => newQueue(c.queen, options);
    const page = (name) => c.queen.get(`/api/v1/resources/queues/${encodeURIComponent(name)}`);
    const stored = async (name) => (await page(name)).json.options;

    it('configures a reader, shows its options, and ends its intake', async () => {
        const orders = await queue(), big = unique();
        await ctl(['configure', big, `from=${orders}`, 'where=data.total>=1000 AND data.state != "void"', 'partitionBy=data.state', 'start=all']);
        await pushEvents(c.queen, orders, [['1', { total: 5, state: 'new' }], ['2', { total: 1000, state: 'new' }]]);
        assert.deepEqual(idsByPartition(await copies(c.queen, big, orders)), { new: ['2'] });
        const { out } = await ctl(['configure', big]);
        assert.match(out, new RegExp(`^from +\\["${orders}"\\]`, 'm'));
        assert.match(out, /^where +"data.total >= 1000 and data.state != 'void'"/m);
        await ctl(['configure', big, 'from=null']);
        assert.match((await ctl(['configure', big])).out, /^from +null/m);
    });

    it('reads sources as a list of words or as JSON, and conditions as JSON', async () => {
        const [a, b, reader] = [await queue(), await queue(), unique()], digits = `${Date.now()}`, comma = `${a},x`;
        for (const name of [digits, comma]) await c.queen.configure(name, {});
        for (const [typed, from] of [
            [`${a}, ${b}`, [a, b]],
            [digits, [digits]],
            [JSON.stringify(comma), [comma]],
            [JSON.stringify([a, { queue: b, where: [['data', '=', 1]] }]), [a, { queue: b, where: 'data = 1' }]],
            ['[]', undefined],
        ]) {
            await ctl(['configure', reader, `from=${typed}`]);
            assert.deepEqual((await stored(reader)).from, from);
        }
        await ctl(['configure', reader, `from=${a}`, 'where=[["data.n","<",3]]']);
        assert.equal((await stored(reader)).where, 'data.n < 3');
    });

    it('changes nothing for an empty or faulty value, and gives an example that works in a shell', async () => {
        const source = await queue(), reader = await queue({ from: source, where: 'data exists' }), before = await stored(reader);
        for (const name of ['from', 'where']) assert.match((await ctl(['configure', reader, `${name}=`], { code: 2 })).err, new RegExp(`${name}=null`));
        const examples = [];
        for (const setting of ['from=absent', 'where=data >', 'partitionBy=id', 'start=soon']) {
            examples.push(/For example: (.*), or/.exec((await ctl(['configure', reader, setting], { code: 1 })).err)[1]);
        }
        assert.deepEqual(await stored(reader), before);
        const ownSources = examples.join(' ').replace('orders,refunds', `${source},${await queue()}`);
        await ctl(['-c', `queenctl configure ${reader} ${ownSources}`], { program: 'sh' });
        assert.equal((await stored(reader)).from.length, 2);
    });

    it('applies its own export of a reader without a change', async () => {
        const source = await queue(), reader = await queue({ from: [{ queue: source, where: "data.kind = 'a'" }], where: "partition = 'p'" });
        const { out } = await ctl(['export', reader, source]);
        assert.equal((await ctl(['apply', '-'], { input: out })).out, '');
    });

    it('deletes a source only with --force, which does not answer the question', async () => {
        const source = await queue(), other = await queue(), reader = await queue({ from: [source, other] });
        const { err } = await ctl(['delete', source, '--yes', '--override'], { code: 1 });
        assert.match(err, new RegExp(`${reader}.*--force`, 's'));
        assert.match((await ctl(['delete', source, '--dry-run'])).err, new RegExp(`${reader}.*--force`, 's'));
        assert.match((await ctl(['delete', source, '--force'], { code: 1 })).err, /--yes/);
        assert.equal((await page(source)).status, 200);
        assert.match((await ctl(['delete', source, '--force', '--yes'])).err, new RegExp(reader));
        assert.deepEqual([(await page(source)).status, (await stored(reader)).from], [404, [other]]);
    });

    it('erases the copies too, and needs --force if some may stay', async () => {
        const source = await queue(), mirror = await queue({ from: source }), jobs = unique('é');
        await c.queen.configure(jobs, { from: source, profile: 'jobs' });
        await pushEvents(c.queen, source, [['1', {}, 'p']]);
        await caughtUp(c.queen, source, mirror);
        const erase = (flags, expected) => ctl(['erase', source, '--partition', 'p', ...flags], { warns: true, ...expected });
        const counted = new RegExp(`${mirror}: messages 1`), named = new RegExp(`${jobs}.*--force`, 's');
        const { err } = await erase(['--dry-run']);
        assert.match(err, counted);
        assert.match(err, named);
        assert.match((await erase(['--yes'], { code: 1 })).err, named);
        assert.match((await erase(['--force'], { code: 1 })).err, /--yes/);
        const forced = await erase(['--force', '--yes']);
        assert.match(forced.out, counted);
        assert.ok(forced.err.includes(jobs), forced.err);
    });
});
