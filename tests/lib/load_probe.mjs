// For tests of overload: requests by tenant, and what the broker's metrics say about them.
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { until } from './queen.mjs';

export const times = (n, fn) => Array.from({ length: n }, (_, i) => fn(i));

/* A tenant of its own. leave() closes the connections of all its open requests, which then resolve to null. */
export function tenant(c) {
    const headers = { 'X-Queen-Tenant': randomUUID() };
    let controller;
    const renew = () => setMaxListeners(0, (controller = new AbortController()).signal);
    renew();
    const send = (method, route, body) => c.queen.request(method, `/api/v1/${route}`, { headers, body: body && JSON.stringify(body), signal: controller.signal })
        .catch((error) => error.name === 'AbortError' ? null : Promise.reject(error));
    return {
        get: (route) => send('GET', route),
        post: (route, body) => send('POST', route, body),
        leave() {
            controller.abort();
            renew();
        },
    };
}

export async function metric(c, series) {
    const { text } = await c.queen.get('/metrics/prometheus');
    return Number(text.split('\n').find((line) => line.startsWith(`queen_${series} `))?.split(' ').at(-1));
}

export const refusals = (c, kind, reason) => metric(c, `refusals_total{class="${kind}",reason="${reason}"}`);

/* Calls send(), which starts `count` requests, and waits until each has reached its handler or a line. */
export async function arrive(c, counter, count, send) {
    const seen = async () => {
        const counters = await c.queen.counters();
        return counters[counter] + counters.admission_waiting;
    };
    const before = await seen();
    const sent = send();
    await until(async () => await seen() === before + count, `${count} requests have arrived`);
    return { answers: Promise.all(sent) };
}
