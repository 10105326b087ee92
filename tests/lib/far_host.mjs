import fs from 'node:fs';
import path from 'node:path';
import { after, before } from 'node:test';
import { startInstance } from './instance.mjs';
import { startPgRelay } from './pg_relay.mjs';
import { Queen, until } from './queen.mjs';

/* The options of a request that a balancer found no other host for. A host with peers spools only such an ordered push. */
export const AS_LAST_RESORT = { headers: { 'Queen-Balancer': 'last' } };

export const peersFile = (instance) => path.join(instance.runDir, 'spool', 'has-peers');
/* Whether the instance has noted that other hosts share its database. */
export const hasPeers = (instance) => fs.existsSync(peersFile(instance));

/* Another host on the database of `near` (of useQueen()), with settings of its own: its instance, a
 * client of it, and the relay through which it reaches PostgreSQL. */
export function useFarHost(near, settings = {}) {
    const far = {};
    before(async () => {
        far.relay = await startPgRelay(path.join(near.instance.runDir, 'postgres', '.s.PGSQL.5432'));
        const url = `host=127.0.0.1 port=${far.relay.port} user=queen dbname=queen sslmode=disable gssencmode=disable`;
        far.instance = await startInstance({ ...settings, env: { ...settings.env, QUEEN_DATABASE_URL: url } });
        far.queen = new Queen(far.instance);
    }, { timeout: 120000 });
    after(async () => {
        far.queen?.close();
        await far.instance?.stop();
        await far.relay?.close();
    }, { timeout: 60000 });
    return far;
}

/* Until the host of this client knows that polls wait on another. Before that, only the fallback poll tells them of its writes.
 * A poll must stay on the other host meanwhile: hosts announce theirs every five seconds, and only while they have one. */
export const knowsOfPolls = (queen) => until(async () => (await queen.servedCounters()).hosts_waiting === 1, 'the other host has said that polls wait');

/* Keeps a poll on each of these clients' hosts until the signal aborts it, and waits until they know of each other. */
export function keepPolls(hosts, signal) {
    for (const host of hosts) {
        const poll = () => host.pop('unused', { wait: true, timeout: 60000 }, { signal }).then(poll, () => {});
        poll();
    }
    return Promise.all(hosts.map(knowsOfPolls));
}
