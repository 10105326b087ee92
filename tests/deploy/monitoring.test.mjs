// The metrics, alert rules and Grafana dashboard, against a real Prometheus.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { expireAll } from '../lib/expiry.mjs';
import { hold } from '../lib/hold.mjs';
import { checkout, freePort, run, signal } from '../lib/instance.mjs';
import { passTime } from '../lib/internals/workers.mjs';
import { until, useQueen } from '../lib/queen.mjs';
import { fired, makeDue, NEVER, put, untilSchedule } from '../lib/schedules.mjs';

const read = (file) => fs.readFileSync(`${checkout}/${file}`, 'utf8');
const rules = read('deploy/monitoring/alerts.yml');

/* Released names whose units promtool dislikes. They stay, because dashboards select on them. */
const RELEASED_NAMES = [
    'cpu_system_microseconds_total', 'cpu_user_microseconds_total', 'event_loop_lag_avg_milliseconds',
    'loop_late_milliseconds_total', 'pop_lag_milliseconds_total', 'queue_pop_lag_milliseconds',
].map((name) => `queen_${name}`);

describe('monitoring', () => {
    let prometheus, port;
    after(async () => {
        if (prometheus?.kill('SIGKILL')) await once(prometheus, 'exit');
    });
    const c = useQueen({ workers: 2 });
    const scrape = async () => (await c.queen.get('/metrics/prometheus')).text;
    const sample = async (series) => Number((await scrape()).split('\n').find((line) => line.startsWith(`queen_${series} `))?.split(' ').at(-1));

    before(async () => {
        const dir = c.instance.runDir;
        port = await freePort();
        fs.writeFileSync(`${dir}/prometheus.yml`, JSON.stringify({
            rule_files: [`${checkout}/deploy/monitoring/alerts.yml`],
            scrape_configs: [{ job_name: 'queen', scrape_interval: '1s', metrics_path: '/metrics/prometheus', static_configs: [{ targets: [`127.0.0.1:${c.instance.port}`] }] }],
        }));
        prometheus = spawn('prometheus', [`--config.file=${dir}/prometheus.yml`, `--storage.tsdb.path=${dir}/tsdb`, `--web.listen-address=127.0.0.1:${port}`], { stdio: 'ignore' });
        await c.queen.configure('mail', { profile: 'jobs' });
        await c.queen.configure('sms', { profile: 'jobs' });
        await c.queen.push('sms', ['a']);
        await passTime(c.instance, 'sms', 70);
        await c.queen.pushItems([1, 2].map((payload) => ({ queue: 'sms', payload, flow: { key: 'k', concurrency: 1 } })));
        await c.queen.push('orders', ['a', 'b', 'c']);
        await c.queen.push('odrers', ['a']);
        await (await c.queen.take('orders', ['a'], { consumerGroup: 'bill"ing', batch: 1 })).ack([['a', 'dlq']]);
        await c.instance.psql("update queen.log_segments set created_at = created_at - interval '1 hour'");
        await until(async () => (await c.queen.post('/api/v1/stats/refresh', {})).json.queuesUpdated > 0, 'a measurement');
    });

    it('reports the backlog by queue and group', async () => {
        for (const [kind, labels] of [['queue', '{queue="orders"}'], ['group', '{queue="orders",group="bill\\"ing"}']]) {
            assert.equal(await sample(`${kind}_pending_messages${labels}`), 2);
            assert.ok(await sample(`${kind}_oldest_pending_age_seconds${labels}`) >= 3600);
        }
    });

    it('names the build, with the revision of its SQL functions', async () => {
        const { version } = (await c.queen.get('/health')).json;
        assert.equal(await sample(`build_info{version="${version}",sql_revision="${Number.parseInt(read('sql/revision'), 10)}"}`), 1);
    });

    it('marks paused queues and groups', async () => {
        const paused = async () => (await scrape()).match(/^queen_\w+_paused.*/gm);
        const group = 'queen_group_paused{queue="orders",group="bill\\"ing"} 1';
        assert.equal(await paused(), null);
        await c.queen.configure('orders', { paused: true });
        assert.deepEqual(await paused(), [group, 'queen_queue_paused{queue="orders"} 1']);
        await c.queen.configure('orders', { paused: false });
        await c.queen.post('/api/v1/consumer-groups/bill%22ing/queues/orders/pause', {});
        assert.deepEqual(await paused(), [group]);
    });

    it('counts requests by route and status, and keeps the counts when workers die', async () => {
        await Promise.all(Array.from({ length: 40 }, (_, i) => c.queen.get(`/api/unknown-${i}`)));
        await Promise.all(Array.from({ length: 20 }, (_, i) => c.queen.pop(`q${i}`, { batch: 'many' })));
        assert.equal(await sample('processes{kind="worker"}'), 2);
        signal(c.instance.pids().worker, 'SIGKILL');
        await until(async () => await sample('processes{kind="worker"}') === 2, 'new workers');
        await until(async () => await sample('http_route_requests_total{method="ANY",route="unmatched",long_poll="false",status="404"}') === 40, 'the count');
        assert.equal(await sample('http_route_requests_total{method="GET",route="/api/v1/pop/queue/*",long_poll="false",status="400"}'), 20);
    });

    it('measures long polls apart from other pops', async () => {
        await c.queen.nothing('idle', { wait: true, timeout: 300 });
        const labels = 'method="GET",route="/api/v1/pop/queue/*",long_poll="true"';
        assert.equal(await sample(`http_request_duration_seconds_bucket{${labels},le="0.1"}`), 0);
        assert.equal(await sample(`http_request_duration_seconds_bucket{${labels},le="60"}`), 1);
        assert.ok(await sample(`http_request_duration_seconds_sum{${labels}}`) > 0.1);
    });

    it('reports an open transaction', async () => {
        const release = await hold(c.instance, 'select 1');
        await until(async () => await sample('database_oldest_transaction_age_seconds') >= 1, 'its age').finally(release);
    });

    it('passes promtool check metrics, apart from the units of released names', async () => {
        const { stderr } = spawnSync('promtool', ['check', 'metrics'], { input: await scrape(), encoding: 'utf8' });
        assert.deepEqual(stderr.split('\n').filter((line) => line && !RELEASED_NAMES.includes(line.split(' ')[0])), []);
    });

    it('has a test, real metrics and a troubleshooting entry for every alert', async () => {
        await run('promtool', ['test', 'rules', `${checkout}/tests/deploy/alerts.test.yml`]);
        await c.queen.configure('orders', { paused: true });
        await c.queen.nothing('mail');
        await put(c.queen, 'mail', 'blocked', { everySeconds: NEVER, payload: 1, overlap: 'skip' });
        await makeDue(c.instance, 'mail', 0);
        await fired(c.queen, 'mail', 'blocked', 0);
        await makeDue(c.instance, 'mail', 1);
        await untilSchedule(c.queen, 'mail', 'blocked', ({ skipped }) => skipped === 1);
        await c.queen.configure('brief', { maxWaitTimeSeconds: 3600 });
        await c.queen.nothing('brief');
        await c.queen.push('brief', ['a']);
        await expireAll(c.instance, 'brief');
        const text = await scrape();
        for (const name of rules.match(/queen_\w+/g)) assert.match(text, new RegExp(`^${name}[ {]`, 'm'));
        for (const name of rules.match(/(?<=alert: )\w+/g)) {
            assert.ok(rules.includes(`docs/troubleshooting.md#${name.toLowerCase()}\n`), name);
            assert.ok(read('docs/troubleshooting.md').includes(`## ${name}\n`), name);
            assert.ok(read('tests/deploy/alerts.test.yml').includes(`alertname: ${name}\n`), name);
        }
    });

    it('returns data for every query of the dashboard', async () => {
        const targets = JSON.parse(read('deploy/monitoring/grafana-dashboard.json')).panels.flatMap((panel) => panel.targets);
        assert.ok(targets.length > 0);
        await until(() => fetch(`http://127.0.0.1:${port}/-/ready`).then((answer) => answer.ok, () => false), 'Prometheus');
        let sent = 0;
        for (const { expr } of targets) {
            const query = expr.replaceAll('$job', 'queen').replaceAll('$__rate_interval', '1m');
            await until(async () => {
                // Rates and ratios need traffic between two scrapes.
                await c.queen.push('traffic', [`m${++sent}`]);
                await (await c.queen.take('traffic', [`m${sent}`])).complete();
                const answer = await (await fetch(`http://127.0.0.1:${port}/api/v1/query?${new URLSearchParams({ query })}`)).json();
                assert.equal(answer.status, 'success', `${query}: ${answer.error}`);
                return answer.data.result.some(({ value }) => Number.isFinite(Number(value[1])));
            }, query, 60000);
        }
    });
});
