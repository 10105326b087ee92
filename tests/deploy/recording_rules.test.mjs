// The recording rules for Queen MQ's alerts, as installed, on what a broker really exports.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { before, describe, it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { ageMessages } from '../lib/internals/segments.mjs';
import { readPage } from '../lib/markdown.mjs';
import { linesOf, MIGRATION_PAGE } from '../lib/migration_page.mjs';
import { until, useQueen } from '../lib/queen.mjs';

const MESSAGES = 'queen_consumer_group_lag_messages', SECONDS = 'queen_consumer_group_lag_seconds';

describe("the recording rules for Queen MQ's alerts", () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
    const tenant = randomUUID();
    const BILLING = 'queue="orders",group="billing"', AUDIT = 'queue="orders",group="audit"', THEIRS = `${BILLING},tenant="${tenant}"`;
    let rules, scrape;

    before(async () => {
        const stage = `${c.instance.runDir}/stage`, theirs = { headers: { 'X-Queen-Tenant': tenant } };
        await run('make', ['-C', checkout, 'install-monitoring', `DESTDIR=${stage}`, 'PREFIX=/usr'], { env: { PATH: process.env.PATH } });
        rules = stage + linesOf('yaml').at(-1).replace('- ', '');

        await c.queen.push('orders', ['a', 'b', 'c']);
        await (await c.queen.take('orders', ['a'], { consumerGroup: 'billing', batch: 1 })).complete();
        await (await c.queen.take('orders', ['a', 'b', 'c'], { consumerGroup: 'audit' })).complete();
        await ageMessages(c.instance, 'orders', '1 hour');
        await c.queen.post('/api/v1/push', { items: [{ queue: 'orders', payload: 1 }] }, theirs);
        await c.queen.pop('orders', { consumerGroup: 'billing' }, theirs);
        await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.queuesUpdated > 0, 'a measurement');
        await until(async () => (scrape = (await c.queen.get('/metrics/prometheus')).text).includes(`tenant="${tenant}",group=`), 'the backlog');
    });

    /* Evaluates the rules as if each of these hosts had given the scrape. expected: {expression: {labels: value}} */
    async function assertRecorded(hosts, expected) {
        const file = `${c.instance.runDir}/rules.test.yml`, samples = [...scrape.matchAll(/^(\w+)\{(.*)\} (\S+)$/gm)];
        fs.writeFileSync(file, JSON.stringify({
            rule_files: [rules],
            tests: [{
                interval: '1m',
                input_series: hosts.flatMap((host) => samples.map(([, name, labels, value]) => (
                    { series: `${name}{${labels},job="queen",instance="${host}"}`, values: `${value} ${value}` }))),
                promql_expr_test: Object.entries(expected).map(([expr, values]) => ({
                    expr: `(${expr}) + 0`, // drops the name
                    eval_time: '1m',
                    exp_samples: Object.entries(values).map(([labels, value]) => ({ labels: `{job="queen",${labels}}`, value })),
                })),
            }],
        }));
        await run('promtool', ['test', 'rules', file]);
    }

    for (const hosts of [['a'], ['a', 'b']]) {
        it(`record each group once from ${hosts.length === 1 ? 'one host' : 'two hosts'}`, () => assertRecorded(hosts, {
            [MESSAGES]: { [BILLING]: 2, [AUDIT]: 0, [THEIRS]: 1 },
            [`floor(${SECONDS} / 3600)`]: { [BILLING]: 1, [AUDIT]: 0, [THEIRS]: 0 },
        }));
    }

    it("map the names as the manual's table does", () => {
        const recorded = [...fs.readFileSync(rules, 'utf8').matchAll(/record: (\w+)\n.*\((\w+)\)$/gm)];
        const documented = [...readPage(MIGRATION_PAGE).matchAll(/^\| `(queen_\w+)` \| `(\w+)` \|$/gm)];
        const pairs = (matches) => matches.map((match) => match.slice(1));
        assert.deepEqual(pairs(recorded), pairs(documented));
        assert.deepEqual(pairs(recorded).map(([name]) => name), [MESSAGES, SECONDS]);
    });
});
