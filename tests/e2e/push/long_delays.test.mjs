// Every way to delay a job reaches as far as queen.push does.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jobQueue } from '../../lib/jobs.mjs';
import { until, useQueen } from '../../lib/queen.mjs';

const DAY = 86400;
const c = useQueen();
const at = (seconds) => new Date(Date.now() + 1000 * seconds).toISOString();
const item = (queue, when) => ({ queue, transactionId: 'x', payload: 1, ...when });
const timer = (queue, when) => ({ op: 'schedule', queue, timerKey: 'x', txn: 'x', data: 1, ...when });
const post = (path, body) => c.queen.post(`/api/v1/${path}`, body);

describe('a job waits for a leap year, and for 3,650 days', () => {
    for (const [way, delay] of Object.entries({
        delaySeconds: (queue, delaySeconds) => post('push', { items: [item(queue, { delaySeconds })] }),
        deliverAt: (queue, seconds) => post('push', { items: [item(queue, { deliverAt: at(seconds) })] }),
        'a transaction': (queue, delaySeconds) => post('transaction', { operations: [item(queue, { type: 'push', delaySeconds })] }),
        'a timer in a transaction': (queue, seconds) => post('transaction', { timers: [timer(queue, { delayMs: 1000 * seconds })] }),
        async 'a move'(queue, seconds) {
            await post('push', { items: [item(queue, { delaySeconds: DAY })] });
            return post('timers', [timer(queue, { deliverAt: at(seconds) })]);
        },
        async 'an ack'(queue, delaySeconds) {
            await c.queen.push(queue, ['x']);
            await (await c.queen.take(queue, ['x'])).ack([['x', 'retry']], { delaySeconds });
        },
        'queen.push': (queue, seconds) => c.instance.psql(`select queen.push('${queue}', null, '1', 'x', ${seconds})`),
    })) {
        it(`by ${way}`, async () => {
            for (const days of [366, 3650]) {
                const queue = await jobQueue(c.queen, []), answer = await delay(queue, days * DAY);
                assert.ok(!(answer?.status >= 400), answer?.text);
                const { deliverAt } = await until(async () => (await c.queen.get(`/api/v1/timers/${queue}`)).json.rows[0], 'it waits');
                assert.equal(Math.round((Date.parse(deliverAt) - Date.now()) / 1000 / DAY), days);
                await c.queen.nothing(queue);
            }
        });
    }
});
