// The three nodes of deploy/patroni, with their addresses mapped to free loopback ports.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { checkout, freePort, run, signal } from '../../lib/instance.mjs';
import { databaseUrl, postgresBin, psql, serverDirectory, signalPostgres, spawnServer } from '../../lib/postgres.mjs';
import { sleep, until } from '../../lib/queen.mjs';

const NUMBERS = [1, 2, 3];
const ADDRESS = /\d+(\.\d+){3}:\d+/g;
const shipped = (name) => fs.readFileSync(path.join(checkout, 'deploy', 'patroni', name), 'utf8');

async function freeAddresses() {
    const addresses = new Map();
    for (const number of NUMBERS) {
        for (const port of [2379, 2380, 5432, 8008]) addresses.set(`10.0.0.${number}:${port}`, `127.0.0.1:${await freePort()}`);
    }
    return addresses;
}

/* Runs make-secrets.sh beside a node.env with these addresses. Resolves to the directory that it has made. */
async function makeSecrets(dir, addresses) {
    const address = (text) => addresses.get(text) ?? assert.fail(`unknown address ${text}`);
    const [own, common] = shipped('node.env').split(/^(?=# The cluster)/m);
    fs.writeFileSync(path.join(dir, 'node.env'), own + common.replace(ADDRESS, address));
    fs.copyFileSync(path.join(checkout, 'deploy', 'patroni', 'make-secrets.sh'), path.join(dir, 'make-secrets.sh'));
    await run(path.join(dir, 'make-secrets.sh'), [path.join(dir, 'secrets')]);
    await run('chown', ['-R', `--reference=${dir}`, dir]);
    return path.join(dir, 'secrets');
}

/* The text of a node.env, edited as the manual says. */
function nodeEnvironment(text, number, addresses, keyDirectory) {
    const [own, common] = text.split(/^(?=# The cluster)/m);
    const edited = (own.replaceAll('node1', `node${number}`).replaceAll('10.0.0.1', `10.0.0.${number}`) + common)
        .replace(ADDRESS, (address) => addresses.get(address) ?? address).replaceAll('/etc/patroni', keyDirectory);
    assert.doesNotMatch(edited, /10\.0\.0\./);
    return Object.fromEntries([...edited.matchAll(/^(\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]));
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

/* The first node with the shipped node.env, for which nobody has run make-secrets.sh. `empty` is a directory without files. */
export async function nodeWithoutSecrets(empty) {
    return new Node(nodeEnvironment(shipped('node.env'), 1, await freeAddresses(), empty));
}

export class Cluster {
    nodes = [];
    dir = serverDirectory();
    passwords = { queen: randomUUID() };

    async start() {
        const addresses = await freeAddresses();
        this.secrets = await makeSecrets(this.dir, addresses);
        const text = fs.readFileSync(path.join(this.secrets, 'node.env'), 'utf8');
        this.nodes = NUMBERS.map((number) => new Node(nodeEnvironment(text, number, addresses, this.secrets)));
        this.passwords.postgres = this.nodes[0].env.PATRONI_SUPERUSER_PASSWORD;
        for (const node of this.nodes) node.start();
        await this.whole();
        await this.psql(`create role queen login password '${this.passwords.queen}'`);
        await this.psql('create database queen owner queen');
    }

    /* A role's database of the same name, on whichever of the nodes accepts writes. */
    url(role, nodes = this.nodes) {
        return `${databaseUrl(nodes, { user: `${role}:${this.passwords[role]}`, database: role })}?target_session_attrs=read-write&connect_timeout=2`;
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
        if (!process.env.QUEEN_TEST_KEEP) fs.rmSync(this.dir, { recursive: true });
    }
}
