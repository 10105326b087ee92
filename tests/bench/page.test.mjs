// The performance page: how it is written from the runs, and what the README repeats from it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { headline as headlineOf } from './headline.mjs';
import { FAST, QUEEN } from './loads.mjs';
import { writePages } from './page.mjs';
import { defaultSections, SECTIONS } from './published.mjs';
import { sectionOf } from './sections.mjs';

const read = (/** @type {string} */ file) => fs.readFileSync(path.join(checkout, file), 'utf8');

const PLAIN = { delayMs: 0, fsyncMs: 0.2, stolenPercent: 1 }, SLOW = { delayMs: 4, fsyncMs: 4.3, stolenPercent: 2 };
const rateOf = (broker, load, rate, machine = PLAIN) => ({ heading: 'Loads', cells: [broker, load, rate, 1, 100], machine });

function pageOf(t, lines, sections = Object.keys(SECTIONS)) {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-page-'));
    t.after(() => fs.rmSync(directory, { recursive: true }));
    writePages({ manual: directory }, { lines: lines.map((line) => ({ machine: PLAIN, ...line })), sections });
    return fs.readFileSync(path.join(directory, 'performance.md'), 'utf8');
}

describe('the performance page', () => {
    it('is measured in alternating runs', () => {
        const round = [0, 4].flatMap((delayMs) => ['queen', 'redis', 'nats', 'amqp'].map((part) => [part, delayMs]));
        assert.deepEqual(SECTIONS.brokers.map(({ part, delayMs }) => [part, delayMs]), [...round, ...round]);
        const names = Object.values(SECTIONS).flat().map(({ name }) => name);
        assert.equal(new Set(names).size, names.length);
    });

    it("gives the median of each rate once for each disk, above the conditions", (t) => {
        const page = pageOf(t, [
            ...[9000, 20000, 12000].map((rate) => rateOf(QUEEN, 'push 1', rate)),
            ...[24000, 50000, 1000].map((rate) => rateOf('Valkey streams', 'push 1', rate, { ...PLAIN, fsyncMs: 0.35, stolenPercent: 9 })),
            rateOf(QUEEN, 'push 1', 3000, SLOW),
        ]);
        assert.deepEqual(sectionOf(page, '## Message brokers').match(/(^\| push 1\b|fsync).*/gm), [
            '| push 1 | 12,000 | not measured | not measured | 24,000 (0.50×) |',
            '| push 1, slow disk | 3,000 | not measured | not measured | not measured |',
            'fsync 0.20–0.35 and 4.30 ms, 1.0–9.0% stolen.*',
        ]);
    });

    it('shows fast pops below the default, against the same rates of the others', (t) => {
        const rates = [[QUEEN, 2000], [FAST.broker, 4400], ['Valkey streams', 4000]];
        const page = pageOf(t, rates.map(([broker, rate]) => rateOf(broker, 'pop 1 + ack', rate, SLOW)));
        assert.deepEqual(page.match(/^\| pop 1 \+ ack.*slow disk.*/gm), [
            '| pop 1 + ack, slow disk | 2,000 | not measured | not measured | 4,000 (0.50×) |',
            '| pop 1 + ack, fast pops, slow disk | 4,400 | not measured | not measured | 4,000 (1.1×) |',
        ]);
    });

    it('takes the median of an even number of runs between the middle ones', (t) => {
        const lines = [9, 0.2, 0.1, 0].map((ms) => ({ heading: 'Latency', cells: [QUEEN, 200, ms, 40, 0.5] }));
        assert.ok(pageOf(t, lines).includes('| Queen | 0.15 | 40 |'));
    });

    it('keeps the figures and dates of the sections that were not measured', (t) => {
        const page = pageOf(t, [{ heading: 'SQS rates', header: [...'abcd'], cells: ['send 1', 1234, 1000, '1.23'] }], ['sqs']);
        const others = (/** @type {string} */ text) => text.replace(/## The SQS endpoint[^#]+/, '');
        assert.ok(page.includes('| send 1 | 1,200 | 1,000 | 1.2 |'));
        assert.equal(others(page), others(read('docs/performance.md')));
    });

    it('tells the README where Queen is faster and where it is slower', (t) => {
        const contest = (heading, load, rates, machine = PLAIN) => Object.entries(rates).map((cells) => ({ heading, cells: [load, ...cells], machine }));
        const page = pageOf(t, [
            ...contest('Node', 'add, 1 caller', { Queen: 500, 'pg-boss': 400, BullMQ: 1000 }),
            ...contest('Python', 'add, 1 caller', { Queen: 500, awa: 250, PgQueuer: 800 }),
            ...contest('Node', 'add, 64 callers', { Queen: 900, 'pg-boss': 400 }),
            ...contest('Python', 'add, 64 callers', { Queen: 900, awa: 400 }),
            ...contest('Node', 'empty jobs, 10 slots', { Queen: 80, 'graphile-worker': 100 }, SLOW),
            rateOf(QUEEN, 'push 100', 900), rateOf('Valkey streams', 'push 100', 400),
            rateOf(QUEEN, 'push 1', 100, SLOW), rateOf('Valkey streams', 'push 1', 400, SLOW),
        ]);
        assert.ok(page.includes('| add, 1 caller | 500 | 250 (2.0×) | 800 (0.63×) | not measured |'));
        assert.deepEqual(headlineOf(page).match(/^\|.*× \|$/gm), [
            '| Push in batches of 100 | 900 | Valkey streams | 400 | 2.3× |',
            '| Node: add jobs from 64 callers | 900 | pg-boss | 400 | 2.3× |',
            '| Python: add jobs one after another | 500 | PgQueuer | 800 | 0.63× |',
        ]);
        assert.equal(headlineOf(pageOf(t, [])), undefined);
    });

    it('puts Queen MQ first in the README, with the version that answered', (t) => {
        const header = ['load', QUEEN, 'Queen MQ 3.1.4'];
        const runs = [[900, 300, PLAIN], [1200, 400, PLAIN], [5000, 500, PLAIN], [450, 500, SLOW]];
        const page = pageOf(t, [
            ...runs.map(([ours, theirs, machine]) => ({ heading: 'Queen MQ', header, cells: ['push 100', ours, theirs], machine })),
            rateOf(QUEEN, 'push 100', 900), rateOf('Valkey streams', 'push 100', 400),
        ]);
        assert.ok(sectionOf(page, '## Queen MQ').includes('| push 100 | 1,200 | 400 (3.0×) | 450 | 500 (0.90×) |'));
        assert.deepEqual(headlineOf(page).match(/^\| .*/gm), [
            '| Load | Queen | Queen MQ 3.1.4 | Ratio | On a slow disk |',
            '| Push 100 | 1,200 | 400 | 3.0× | 0.90× |',
            '| Load | Queen | Fastest other system | Its rate | Ratio |',
            '| Push in batches of 100 | 900 | Valkey streams | 400 | 2.3× |',
        ]);
    });

    it('measures Queen MQ only if it has an address', () => {
        assert.deepEqual(defaultSections({}), ['brokers', 'jobs', 'sqs']);
        assert.deepEqual(defaultSections({ QUEEN_BENCH_QUEEN_MQ: 'http://127.0.0.1:6633' }), Object.keys(SECTIONS));
    });

    it('gives two digits of each figure, and takes ratios before rounding', (t) => {
        const lines = [[QUEEN, 2110], ['Valkey streams', 1940]].map(([broker, rate]) => ({ heading: 'Loads', cells: [broker, 'ack with next 1', rate] }));
        assert.ok(pageOf(t, lines).includes('| 2,100 | not measured | not measured | 1,900 (1.1×) |'));
    });

    it("gives each broker's latency", (t) => {
        const page = pageOf(t, [{ heading: 'Latency', cells: ['NATS JetStream', 200, 1.5, 26.435, 0.4] }]);
        for (const row of ['| NATS JetStream | 1.5 | 26 |', '| Queen | not measured |']) assert.ok(page.includes(row), row);
    });

    it('gives the WAL per message', (t) => {
        const lines = [900, 400, 500].map((bytes) => ({ heading: 'Loads', cells: [QUEEN, 'pop 1 + ack', 3000, 1.5, 140, bytes] }));
        assert.ok(pageOf(t, lines).includes('| pop 1 + ack | 1.5 | 140 | 500 |\n'));
    });

    it("is the source of the README's headline", () => {
        assert.equal(sectionOf(read('README.md'), '## Speed'), headlineOf(read('docs/performance.md')));
    });
});
