// The three nodes of deploy/patroni, with their addresses mapped to free loopback ports.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { checkout, freePort, run, signal } from '../../lib/instance.mjs';
import { databaseUrl, postgresBin, psql, serverDirectory, signalPostgres, spawnServer } from '../../lib/postgres.mjs';
import { sleep, until } from '../../lib/queen.mjs';

const NUMBERS = [1, 2, 3];
const shipped = (name) => fs.readFileSync(path.join(checkout, 'deploy', 'patroni', name), 'utf8');

/* node.env, edited as its comments say. */
function nodeEnvironment(number, addresses, password) {
    const [own, common] = shipped('node.env').split(/^(?=# The cluster)/m);
    const text = (own.replaceAll('node1', `node${number}`).replaceAll('10.0.0.1', `10.0.0.${number}`) + common)
        .replaceAll('CHANGE-ME', password)
        .replace(/\d+(\.\d+){3}:\d+/g, (address) => addresses.get(address) ?? assert.fail(`unknown address ${address}`));
    return Object.fromEntries([...text.matchAll(/^(\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]));
}

class Node {
    constructor(env) {
        this.name = env.PATRONI_NAME;
        this.port = Number(env.PATRONI_POSTGRESQL_LISTEN.split(':')[1]);
        this.dir = serverDirectory();
        this.data = path.join(this.dir, 'data');
        this.config = path.join(this.dir, 'patroni.yml');
        this.env = { ...env, HOME: this.dir, ETCD_DATA_DIR: path.join(this.dir, 'etcd'), PATRONI_POSTGRESQL_DATA_DIR: this.data, PATRONI_POSTGRESQL_BIN_DIR: postgresBin };
        // A watchdog would reset the machine when the test freezes Patroni.
        fs.writeFileSync(this.config, `${shipped('patroni.yml')}\nwatchdog:\n  mode: "off"\n`);
    }

    start() {
        this.etcd = spawnServer('etcd', [], path.join(this.dir, 'etcd.log'), this.env);
        this.patroni = spawnServer('patroni', [this.config], path.join(this.dir, 'patroni.log'), this.env);
    }

    logTail() {
        return [`-- ${this.name}`, ...fs.readFileSync(path.join(this.dir, 'patroni.log'), 'utf8').split('\n').slice(-40)].join('\n');
    }

    /* Signals Patroni and PostgreSQL. */
    async signal(name) {
        signal([this.patroni.pid], name);
        await signalPostgres(this.data, name);
    }

    /* Ends everything on the node, its etcd member included. */
    async kill() {
        await Promise.all([this.patroni.kill(), this.etcd.kill()]);
        await signalPostgres(this.data, 'SIGKILL');
        fs.rmSync(path.join(this.data, 'postmaster.pid'), { force: true });
    }
}

export class Cluster {
    nodes = [];
    password = randomUUID();

    async start() {
        const addresses = new Map();
        for (const number of NUMBERS) {
            for (const port of [2379, 2380, 5432, 8008]) addresses.set(`10.0.0.${number}:${port}`, `127.0.0.1:${await freePort()}`);
        }
        this.nodes = NUMBERS.map((number) => new Node(nodeEnvironment(number, addresses, this.password)));
        for (const node of this.nodes) node.start();
        await this.whole();
        await this.psql(`create role queen login password '${this.password}'`);
        await this.psql('create database queen owner queen');
    }

    /* A role's database of the same name, on whichever of the nodes accepts writes. */
    url(role, nodes = this.nodes) {
        return `${databaseUrl(nodes, { user: `${role}:${this.password}`, database: role })}?target_session_attrs=read-write&connect_timeout=2`;
    }

    psql(sql, nodes) {
        return psql(this.url('postgres', nodes), sql);
    }

    /* Waits until Patroni reports a primary with two streaming standbys, one of them synchronous. */
    whole() {
        return until(async () => {
            try {
                const answer = await fetch(`http://${this.nodes[0].env.PATRONI_RESTAPI_LISTEN}/cluster`);
                const { members } = await answer.json();
                const [primary, standby] = ['leader', 'sync_standby'].map((role) => this.nodes.find(({ name }) => members.some((m) => m.name === name && m.role === role)));
                const states = await this.psql("select string_agg(sync_state, ' ' order by sync_state) from pg_stat_replication where state = 'streaming' and flush_lsn is not null", [primary]);
                if (standby && states === 'async sync') return { primary, standby };
            } catch {
                // Still starting.
            }
            await sleep(500);
            return false;
        }, () => ['a whole cluster', ...this.nodes.map((node) => node.logTail())].join('\n'), 180000);
    }

    /* Resolves to the time at which a node other than `old` was first seen to accept writes. */
    async promoted(old) {
        const others = this.nodes.filter((node) => node !== old);
        await until(() => this.psql('select 1', others).catch(() => sleep(200)), 'a new primary', 120000);
        return Date.now();
    }

    switchover(from, to) {
        return run('patronictl', ['-c', from.config, 'switchover', '--leader', from.name, '--candidate', to.name, '--force'], { env: { PATH: process.env.PATH, ...from.env } });
    }

    async remove() {
        for (const node of this.nodes) {
            await node.kill();
            if (process.env.QUEEN_TEST_KEEP) console.error(`kept: ${node.dir}`);
            else fs.rmSync(node.dir, { recursive: true, force: true, maxRetries: 5 });
        }
    }
}
