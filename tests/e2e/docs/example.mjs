// Runs a program of docs/examples behind a relay.
import { spawn } from 'node:child_process';
import path from 'node:path';
import { checkout } from '../../lib/instance.mjs';
import { until } from '../../lib/wait.mjs';
import { routeOf, startRelay } from './relay.mjs';

/* fault(route, n, example) sees the nth request of a route, from 1. It may delay it, or give a reply of relay.mjs to replace the broker's. */
export async function startExample(t, instance, [runtime, file, ...args], { env, fault } = {}) {
    const example = { stdout: '', stderr: '', requests: [] };
    const url = await startRelay(t, instance.url, async (request, response, forward) => {
        const route = routeOf(request);
        example.requests.push({ route, at: performance.now() });
        request.url = request.url.replace('timeout=5000', 'timeout=200'); // An idle example stops only when its poll ends.
        const reply = await fault?.(route, example.requests.filter((r) => r.route === route).length, example);
        reply?.(response, forward);
        return reply !== undefined;
    });
    const child = spawn(runtime, [path.join(checkout, 'docs/examples', file), ...args],
        { env: { PATH: process.env.PATH, ...env, QUEEN_URL: url }, stdio: ['ignore', 'pipe', 'pipe'] });
    t.after(() => child.kill('SIGKILL'));
    for (const stream of ['stdout', 'stderr']) child[stream].on('data', (part) => (example[stream] += part));
    child.on('close', (code, signal) => (example.exit = code ?? signal));

    example.until = (condition) => until(condition, () => `${condition}, after\n${example.stdout}${example.stderr}`, 60000);
    example.lines = () => example.stdout.split('\n').slice(0, -1);
    example.ended = () => example.until(() => example.exit !== undefined).then(() => example.exit);
    /* Resolves when the program cannot miss the signal. PHP runs its handler only after the request that it is waiting for. */
    example.signal = async (name) => {
        child.kill(name);
        if (runtime !== 'php' && name !== 'SIGKILL') await example.until(() => example.stderr.includes('stopping'));
    };
    example.stop = () => example.signal('SIGTERM').then(example.ended);
    return example;
}
