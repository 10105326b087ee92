// The primary of a Patroni cluster is switched over, killed and frozen while two broker hosts are under load.
// Nothing acknowledged may be lost, undone, doubled or reordered. Recovery times are printed, not asserted.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { curl } from '../deploy/lib/setup.mjs';
import { startInstance } from '../lib/instance.mjs';
import { serverDirectory, signalPostgres } from '../lib/postgres.mjs';
import { until } from '../lib/queen.mjs';
import { Cluster, nodeWithoutSecrets } from './lib/cluster.mjs';
import { PATIENCE_MS, StrictLoad } from './lib/strict_load.mjs';

const seconds = (ms) => `${(ms / 1000).toFixed(1)} s`;

it('neither etcd nor Patroni starts with the shipped files alone', { timeout: 120000 }, async (t) => {
    const empty = serverDirectory(), node = await nodeWithoutSecrets(empty);
    t.after(() => node.kill().finally(() => [empty, node.dir].forEach((dir) => fs.rmSync(dir, { recursive: true }))));
    node.start();
    for (const [program, reason] of [['etcd', /etcd\.crt: no such file/], ['patroni', /'password'/]]) {
        assert.deepEqual(await node[program].ended, [1, null]);
        assert.match(fs.readFileSync(`${node.dir}/${program}.log`, 'utf8'), reason);
    }
});

describe('Patroni failover', () => {
    const cluster = new Cluster();
    const hosts = [];
    before(async () => {
        await cluster.start();
        // Requests outlast a failover, so the broker's own retries settle every one of them.
        for (const nodes of [cluster.nodes, [...cluster.nodes].reverse()]) {
            hosts.push(await startInstance({ workers: 1, defaultPause: true, env: { QUEEN_DATABASE_URL: cluster.url('queen', nodes), QUEEN_REQUEST_TIMEOUT_MS: String(PATIENCE_MS) } }));
        }
    });
    after(() => Promise.all(hosts.map((host) => host.stop())).finally(() => cluster.remove()));

    /* The load goes on until the old primary has rejoined as a standby. A failed subtest does not end the
     * scenario, so the data is checked even if the cluster stays degraded. */
    async function scenario(t, { strike, repair }) {
        const { primary, standby } = await cluster.whole();
        const loads = [new StrictLoad(hosts[0], hosts[1]), new StrictLoad(hosts[1], hosts[0])];
        const each = (step) => Promise.all(loads.map(step));
        try {
            await each((load) => load.configure());
            await each((load) => load.start());
            await until(() => loads.every(({ counts }) => counts.acks > 30), 'a running load', PATIENCE_MS);
            const struckAt = Date.now();
            const recovery = async () => {
                const promotedAt = await cluster.promoted(primary);
                await each((load) => load.servesAgain(promotedAt, PATIENCE_MS));
                t.diagnostic(`new primary after ${seconds(promotedAt - struckAt)}; both hosts push, pop and ack ${seconds(Date.now() - promotedAt)} later`);
            };
            await t.test('both hosts move to a new primary', () => Promise.all([strike(primary, standby), recovery()]));
            await t.test('the old primary rejoins as a standby', async () => {
                await repair?.(primary);
                assert.notEqual((await cluster.whole()).primary.name, primary.name);
            });
            await t.test('the data is intact', async () => {
                for (const counts of await each((load) => load.finish())) t.diagnostic(JSON.stringify(counts));
            });
        } finally {
            await each((load) => load.abort());
        }
    }

    it("etcd answers only a holder of the cluster's key", async () => {
        const { env } = cluster.nodes[0], key = ['--cert', env.ETCD_CERT_FILE, '--key', env.ETCD_KEY_FILE];
        for (const url of [`${env.ETCD_LISTEN_CLIENT_URLS}/v2/keys/`, `${env.ETCD_LISTEN_PEER_URLS}/members`]) {
            assert.equal((await curl(url, '-k', '--http1.1')).status, 0);
            assert.notEqual((await curl(url.replace('https:', 'http:'))).status, 200);
            assert.equal((await curl(url, '-k', '--http1.1', ...key)).status, 200);
        }
    });

    it('a switchover', (t) => scenario(t, { strike: (primary, standby) => cluster.switchover(primary, standby) }));

    if (process.env.QUEEN_TEST_SHORT) return;

    it('the primary node is killed', (t) => scenario(t, { strike: (node) => node.kill(), repair: (node) => node.start() }));

    it('the primary freezes, and thaws after the failover', (t) => scenario(t, { strike: (node) => node.signal('SIGSTOP'), repair: (node) => node.signal('SIGCONT') }));

    // Patroni blocks in a query after it has read the leader key, and wakes up believing that it still holds it.
    it('only PostgreSQL freezes, and thaws after the failover', (t) => scenario(t, {
        strike: (node) => signalPostgres(node.data, 'SIGSTOP'),
        repair: (node) => signalPostgres(node.data, 'SIGCONT'),
    }));
});
