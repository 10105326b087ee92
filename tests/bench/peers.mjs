// Other brokers under the loads of loads.mjs, each with durable settings and alone on the machine.
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkout, freePort, run } from '../lib/instance.mjs';
import { FSYNC_DELAY_MS, isDelayed } from './disk/delay.mjs';
import { LATENCY_LOADS, reportLatency, reportLoad, SELECTED_LOADS } from './loads.mjs';
import { SECONDS } from './patterns.mjs';
import { brokers } from './peers/brokers.mjs';
import { line } from './report.mjs';
import { usage } from './usage.mjs';

const program = path.join(process.env.QUEEN_BUILD_DIR || path.join(checkout, 'build'), 'bin', 'peer-loadgen');

async function generate(peer, port, options) {
    const args = Object.entries({ peer, port, ...options }).flatMap(([k, v]) => [`--${k}`, String(v)]);
    const report = await run(program, args).catch((error) => {
        throw new Error(/^peer-loadgen: .*/m.exec(error.message)?.[0] ?? error.message); // its own words, if it had any
    });
    const steps = {};
    for (const line of report.trim().split('\n')) {
        const [name, ...pairs] = line.split(' ');
        steps[name] = Object.fromEntries(pairs.map((p) => [p.split('=')[0], Number(p.split('=')[1])]));
    }
    return steps;
}

async function answers(child, port) {
    for (let i = 0; i < 600 && child.exitCode === null; i++) {
        const socket = net.connect(port, '127.0.0.1');
        const open = await new Promise((resolve) => socket.once('connect', () => resolve(true)).once('error', () => resolve(false)));
        socket.destroy();
        if (open) return;
        await sleep(100);
    }
    throw new Error('does not start');
}

/* Starts the broker in a directory of its own, calls use(it), and removes all of it, also when this program is
 * interrupted. */
export async function withBroker(broker, use) {
    const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-peer-'));
    const ports = [];
    while (ports.length < 3) ports.push(await freePort());
    const { command, env, durability } = broker.prepare(dir, ports);
    const log = path.join(dir, 'output.log');
    const output = fs.openSync(log, 'w');
    const child = spawn(command[0], command.slice(1), { cwd: dir, env: { ...process.env, ...env }, stdio: ['ignore', output, output], detached: true });
    fs.closeSync(output);
    const ended = new Promise((resolve) => child.once('exit', resolve));
    const remove = () => {
        if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid, 'SIGKILL'); // its data is not wanted
        fs.rmSync(dir, { recursive: true, force: true, maxRetries: 10 });
    };
    const leave = () => process.exit(1);
    process.once('exit', remove).once('SIGINT', leave).once('SIGTERM', leave);
    try {
        await answers(child, ports[0]);
        return await use({ broker, dir, ports, env, durability, pid: child.pid });
    } catch (error) {
        throw new Error(`${error.message}\n${fs.readFileSync(log, 'utf8').slice(-1000)}`);
    } finally {
        remove();
        await ended;
        process.off('exit', remove).off('SIGINT', leave).off('SIGTERM', leave);
    }
}

/* What the generator counted must be what the broker holds. */
async function check({ broker, ports, env }, expected) {
    for (let i = 0; ; i++) {
        const unacked = await broker.unacked(ports, env);
        if (unacked === expected) return;
        if (i === 10) throw new Error(`holds ${unacked} messages that are not acked, and should hold ${expected}`);
        await sleep(200); // what a consumer left may be on its way back into the queue
    }
}

/* Runs a scenario; `held` has the number of messages not acked of each prefix. */
async function measure(it, { name, options: load }, held, seconds) {
    const ask = (options) => generate(it.broker.peer, it.ports[0], { queues: 100, connections: 64, seconds, ...load, ...options });
    const use = () => ({ ...usage([it.pid]), ms: performance.now() });
    const before = held[load.prefix] ?? 0;
    if (before === 0) await ask({ scenario: 'push', connections: 0 });
    const start = use();
    const { total, ...steps } = await ask(before > 0 ? { warmup: 0, expect: before } : {});
    const end = use();
    held[load.prefix] = before + total.confirmed - total.consumed;
    const step = { push: 'push', cycle: 'delivery' }[load.scenario] ?? 'pop';
    if (!steps[step]) {
        console.log(`${it.broker.name} finished no ${step} in time under ${name ?? load.prefix}, so that figure is left out`);
        return;
    }
    const cores = (1000 * (end.cpu - start.cpu)) / (end.ms - start.ms);
    if (name) reportLoad(it.broker.name, name, { rate: steps[step].msgs_per_s, cores, mib: end.mib });
    if (load.rate) reportLatency(it.broker.name, load.rate, steps.delivery, cores);
}

/* Whether the pushes of a single client wait for the slow disk. */
async function feelsDelay({ broker, ports }, held) {
    const { push, total } = await generate(broker.peer, ports[0], { scenario: 'push', prefix: 'probe', queues: 1, connections: 1, seconds: 1, warmup: 0 });
    held.probe = total.confirmed;
    return isDelayed(broker.name, push.p50_ms);
}

async function runLoads(broker, seconds) {
    if (!fs.existsSync(broker.program)) throw new Error('not installed; run tests/bench/install-peers.sh');
    await withBroker(broker, async (it) => {
        const held = {};
        line('Durability', ['broker', 'version', 'durability'], [broker.name, broker.version(), it.durability]);
        if (FSYNC_DELAY_MS > 0 && !await feelsDelay(it, held)) return;
        for (const options of LATENCY_LOADS) await measure(it, { options }, held, seconds);
        for (const load of SELECTED_LOADS) await measure(it, load, held, seconds);
        await check(it, Object.values(held).reduce((a, b) => a + b, 0));
    });
}

/* A part of the benchmark for each broker: redis, nats, amqp. */
export const peers = Object.fromEntries(brokers.map((broker) => [broker.peer, () => runLoads(broker, SECONDS)]));
