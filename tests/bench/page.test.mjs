// The performance page: how it is written from the runs, and what the README repeats from it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { EVERYDAY_LOADS } from './everyday.mjs';
import { headline as headlineOf } from './headline.mjs';
import { DELAYED, QUEEN } from './loads.mjs';
import { writePages } from './page.mjs';
import { PUBLISHED, SECTIONS } from './parts.mjs';

const read = (/** @type {string} */ file) => fs.readFileSync(path.join(checkout, file), 'utf8');

function pageOf(t, lines, sections = Object.keys(SECTIONS)) {
    const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-page-'));
    t.after(() => fs.rmSync(directory, { recursive: true }));
    writePages({ manual: directory, details: directory }, { lines, sections, seconds: 3 });
    return fs.readdirSync(directory).filter((name) => name.endsWith('.md')).map((name) => fs.readFileSync(path.join(directory, name), 'utf8')).join('');
}

describe('the performance page', () => {
    it('is measured in alternating runs', () => {
        const round = ['queen', 'redis', 'nats', 'amqp'];
        assert.deepEqual(PUBLISHED.map((run) => run.split(':')[0]).filter((part) => round.includes(part)), [...round, ...round, ...round]);
        assert.equal(new Set(PUBLISHED).size, PUBLISHED.length);
    });

    it('gives the median of each rate once, and no goal', (t) => {
        const runs = (broker, rates) => rates.map((rate) => ({ heading: 'Loads', cells: [broker, 'push 1', rate, 1, 100] }));
        const lines = [
            ...runs(QUEEN, [9000, 20000, 12000]),
            ...runs('Valkey streams', [24000, 50000, 1000]),
            ...runs(DELAYED, [1100, 3000, 7000]),
            ...[9, 4, 2].map((ms) => ({ heading: 'Latency', cells: [QUEEN, 200, ms, 10 * ms, 0.5] })),
            { heading: 'Patterns', header: ['load', 'reference', 'ratio', 'goal', 'msg/s'], cells: ['KV put', 'single push', 0.7, '>= 0.5', '14,000'] },
            { heading: 'Security', header: ['load', 'feature', 'ratio', 'goal', 'msg/s'], cells: ['single pushes', 'encryption', 0.9, '>= 0.8', 13000] },
        ];
        const page = pageOf(t, lines);
        assert.deepEqual(page.match(/\d\d,000/g), ['12,000', '24,000']);
        for (const row of ['24,000 (0.50×) |', '| push 1 | 0.25 |', '| 200 | 4 | 40 | 0.5 |', '| KV put | single push | 0.7 |\n']) assert.ok(page.includes(row), row);
        assert.doesNotMatch(page, /goal|>=/);
    });

    it('takes the median of an even number of runs between the middle ones', (t) => {
        const lines = [9, 0.2, 0.1, 0].map((ms) => ({ heading: 'Latency', cells: [QUEEN, 200, ms, 40, 0.5] }));
        assert.ok(pageOf(t, lines).includes('| 200 | 0.15 | 40 | 0.5 |'));
    });

    it('keeps the figures and dates of the sections that were not measured', (t) => {
        const page = pageOf(t, [{ heading: 'Sustained', header: [...'ab'], cells: ['jobs', 1234] }], ['sustained']);
        const others = (/** @type {string} */ text) => text.replace(/## Sustained load[^#]+/, '');
        assert.ok(page.includes('| jobs | 1,234 |'));
        assert.equal(others(page), others(read('docs/performance.md')));
    });

    it('gives the README the everyday costs, and the load with the worst ratio', (t) => {
        const speed = headlineOf(pageOf(t, [
            ...EVERYDAY_LOADS.map(({ name }) => ({ heading: 'Everyday', header: [...'ab'], cells: [name, name === 'jobs, queenctl work' ? 1.5 : 9] })),
            { heading: 'Applications', header: [...'abcde'], cells: ['a load', 1, 1, '1.00', 1] },
            ...[[QUEEN, 100], ['Valkey streams', 400]].map(([broker, rate]) => ({ heading: 'Loads', cells: [broker, 'thin cycle', rate] })),
        ], ['everyday', 'brokers']));
        assert.match(speed, /a job of Queen 1\.5 ms/);
        assert.match(speed, /thin cycle .* \*\*400 \(0\.25×\)\*\*/);
    });

    it("gives the README the range over the applications, the broker's CPU, and what BullMQ ran on", (t) => {
        const header = [...'abcde'];
        const speed = headlineOf(pageOf(t, [
            ...EVERYDAY_LOADS.map(({ name }) => ({ heading: 'Everyday', header, cells: [name, name.startsWith('BullMQ') ? 5.1 : 2, 7] })),
            ...[[3, 2, '1.50', 0.9], [10.5, 7.5, '1.40', 2.25], [1.6, 2, '0.80', 1]].map((cells) => ({ heading: 'Applications', header, cells: ['a load', ...cells] })),
        ], ['everyday']));
        for (const text of ['PostgreSQL 1.6 to 10.5 ms', '0.80 to 1.50 times', 'broker itself uses another 0.9 to 2.25 ms', 'BullMQ, run on PostgreSQL, costs the database 5.1 ms']) {
            assert.ok(speed.includes(text), `${text} in ${speed}`);
        }
    });

    it('tells close rates apart', (t) => {
        const lines = [[QUEEN, 2110], ['Valkey streams', 1940]].map(([broker, rate]) => ({ heading: 'Loads', cells: [broker, 'ack with next 1', rate] }));
        assert.ok(pageOf(t, lines).includes('| 1,940 (1.09×) |'));
    });

    it("gives each broker's latency, and the worker's figures of this build only", (t) => {
        const page = pageOf(t, [
            { heading: 'Latency', cells: ['NATS JetStream', 2000, 1.5, 7, 0.4] },
            { heading: 'Worker', header: [...'abcd'], cells: [4100, 0.3, 12, 6] },
            { heading: 'The worker against the previous build', header: [...'abcd'], cells: ['jobs/s', 4100, 857, '4.78'] },
        ]);
        for (const row of ['| NATS JetStream | 2,000 | 1.5 | 7 | 0.4 |', '| Queen | 2,000 | not measured |', '| 4,100 | 0.3 | 12 | 6 |']) assert.ok(page.includes(row), row);
        assert.doesNotMatch(page, /\| 857/);
    });

    it('has a section on SQS, which says when ElasticMQ is left out', (t) => {
        assert.match(pageOf(t, [], ['sqs']), /## The SQS endpoint\n\nNot measured/);
        const pageWith = (...peer) => pageOf(t, [
            { heading: 'SQS rates', header: [...'abcd', ...peer], cells: ['send 1', 4100, 5000, '0.82', ...peer] },
            { heading: 'SQS costs', header: [...'abcd'], cells: ['idle', 12, 10, '1.20'] },
        ], ['sqs']);
        assert.match(pageWith(), /\| send 1 \| 4,100 \| 5,000 \| 0\.82 \|\n\nElasticMQ was not installed[^#]+\| idle \| 12 \| 10 \| 1\.20 \|/);
        assert.match(pageWith(7000), /\| 0\.82 \| 7,000 \|\n\nElasticMQ keeps its messages in memory/);
    });

    it('gives the WAL per message', (t) => {
        const lines = [900, 400, 500].map((bytes) => ({ heading: 'Loads', cells: [QUEEN, 'pop 1 + ack', 3000, 1.5, 140, bytes] }));
        assert.ok(pageOf(t, lines).includes('| pop 1 + ack | 1.5 | 140 | 500 |\n'));
    });

    it('has a section on idle partitions, which shows a timeout as such', (t) => {
        assert.ok(PUBLISHED.includes('million'));
        assert.match(pageOf(t, []), /## Many idle partitions\n\nNot measured/);
        const rows = { Loads: ['single pushes', 9000, 0.9], Requests: ['autopilot pop', 4, 12], Dashboard: ['overview', 'timed out', 'timed out'], Operations: ['clear', 1500, 40, 0] };
        const page = pageOf(t, [
            { heading: 'Migration', cells: [1000000, '0.2.0', 42] },
            ...Object.entries(rows).map(([kind, cells]) => ({ heading: `${kind} among idle partitions`, header: [...cells.map(() => 'a'), 'goal'], cells: [...cells, '>= 0.8'] })),
        ]);
        const expected = ['1,000,000 idle partitions', 'took 42 s', '| single pushes | 9,000 | 0.9 |\n', '| autopilot pop | 4 | 12 |\n', '| overview | timed out |', '| clear | 1,500 | 40 | 0 |\n'];
        for (const text of expected) assert.ok(page.includes(text), text);
        assert.doesNotMatch(page, /goal|>=/);
    });

    it('has a section on overload, with every column and no goal', (t) => {
        assert.ok(PUBLISHED.includes('overload'));
        assert.match(pageOf(t, []), /## Overload\n\nNot measured/);
        const page = pageOf(t, [
            { heading: 'Overload', header: [...'abcde'], cells: ['transactions', '10×', '6.1×', 4200, 0.8] },
            { heading: 'Beside the overload', header: [...'abcde'], cells: ['transactions', '10×', 0, 1, 'over 30'] },
            { heading: 'Against the targets', header: [...'abcd'], cells: ['transactions', 0.8, '>= 0.7', 'yes'] },
        ]);
        for (const row of ['| transactions | 10× | 6.1× | 4,200 | 0.8 |\n', '| transactions | 10× | 0 | 1 | over 30 |\n']) assert.ok(page.includes(row), row);
        assert.doesNotMatch(page, /goal|>=/);
    });

    it("has every figure of the README's headline, which includes the worst ratio", () => {
        const numbers = (text) => text.match(/\d+([.,]\d+)*/g);
        const page = read('docs/performance.md') + read('tests/bench/README.md');
        const headline = numbers(/^## Speed\n([^]+?)^#/m.exec(read('README.md'))[1]);
        assert.deepEqual(headline.filter((number) => !numbers(page).includes(number)), []);
        const worst = Math.min(...[...page.matchAll(/\(([\d.]+)×\)/g)].map((match) => Number(match[1])));
        assert.ok(headline.map(Number).includes(worst), `the README does not mention ${worst}`);
    });
});
