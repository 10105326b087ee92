// The performance page: how it is written from the runs, and what the README repeats from it.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, it } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { DELAYED, QUEEN } from './loads.mjs';
import { writePage } from './page.mjs';
import { PUBLISHED } from './parts.mjs';

describe('the performance page', () => {
    it('is measured in alternating runs', () => {
        const round = ['queen', 'redis', 'nats', 'amqp'];
        assert.deepEqual(PUBLISHED.map((run) => run.split(':')[0]).filter((part) => round.includes(part)), [...round, ...round, ...round]);
        assert.equal(new Set(PUBLISHED).size, PUBLISHED.length);
    });

    it('gives the median of each rate once, and no goal', (t) => {
        const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-page-'));
        t.after(() => fs.rmSync(directory, { recursive: true }));
        const runs = (broker, rates) => rates.map((rate) => ({ heading: 'Loads', cells: [broker, 'push 1', rate, 1, 100] }));
        const lines = [
            ...runs(QUEEN, [9000, 20000, 12000]),
            ...runs('Redis streams', [24000, 50000, 1000]),
            ...runs(DELAYED, [1100, 3000, 7000]),
            ...[9, 4, 2].map((ms) => ({ heading: 'Latency', cells: [200, ms, 10 * ms, 0.5] })),
            { heading: 'Patterns', header: ['load', 'reference', 'ratio', 'goal', 'msg/s'], cells: ['KV put', 'single push', 0.7, '>= 0.5', '14,000'] },
            { heading: 'Security', header: ['load', 'feature', 'ratio', 'goal', 'msg/s'], cells: ['single pushes', 'encryption', 0.9, '>= 0.8', 13000] },
        ];
        writePage(directory, { lines, missing: [], seconds: 3 });
        const page = fs.readFileSync(path.join(directory, 'performance.md'), 'utf8');
        assert.deepEqual(page.match(/\d+,000/g), ['12,000', '24,000']);
        for (const row of ['24,000 (0.5×) |', '| push 1 | 0.25 |', '| 200 | 4 | 40 | 0.5 |', '| KV put | single push | 0.7 |\n']) assert.ok(page.includes(row), row);
        assert.doesNotMatch(page, /goal|>=/);
    });

    it("has every figure of the README's headline, which includes the worst ratio", () => {
        const read = (file) => fs.readFileSync(path.join(checkout, file), 'utf8');
        const numbers = (text) => text.match(/\d+([.,]\d+)*/g);
        const page = read('docs/performance.md');
        const headline = numbers(/^## Speed\n([^#]+)/m.exec(read('README.md'))[1]);
        assert.deepEqual(headline.filter((number) => !numbers(page).includes(number)), []);
        const worst = Math.min(...[...page.matchAll(/\(([\d.]+)×\)/g)].map((match) => Number(match[1])));
        assert.ok(headline.includes(String(worst)), `the README does not mention ${worst}`);
    });
});
