// A queue that makes dead letters without a pause between retries is reported, with the options that add one.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it } from 'node:test';
import { ageLetters } from '../../lib/internals/letters.mjs';
import { ackOf } from '../../lib/jobs.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const OUTAGE_MS = 2500;
const isFinding = ({ state }) => state === 'no_retry_pause';

/* Calls on one broker, for one tenant. */
function broker(c, headers = {}) {
    const api = async (path) => (await c.queen.get(`/api/v1/${path}`, { headers })).json;
    const why = (queue) => api(`resources/queues/${queue}/why`);

    async function filled(options, count = 1) {
        const queue = unique();
        assert.equal((await c.queen.post('/api/v1/configure', { queue, options }, { headers })).status, 200);
        await push(queue, count);
        return queue;
    }

    function push(queue, count) {
        return c.queen.post('/api/v1/push', { items: Array.from({ length: count }, (_, payload) => ({ queue, payload })) }, { headers });
    }

    /* Acks each delivery with the status that the handler returns, until nothing is pending. Resolves to the number of dead letters. */
    async function consume(queue, handler) {
        await until(async () => {
            for (let answer; (answer = await c.queen.pop(queue, { batch: 1 }, { headers })).status === 200;) {
                const [message] = answer.json.messages;
                assert.equal((await c.queen.ack(ackOf(message, handler(message)), { headers })).json[0].success, true);
            }
            return (await why(queue)).pending === 0;
        }, 'an empty queue');
        return (await why(queue)).deadLetters;
    }

    async function failed(options) {
        const queue = await filled(options);
        assert.equal(await consume(queue, () => 'failed'), 1);
        return queue;
    }

    /* The queue's finding, or undefined. The list of what needs attention must agree. */
    async function finding(queue) {
        const explained = (await why(queue)).findings.filter(isFinding);
        assert.equal((await listed()).filter((name) => name === queue).length, explained.length);
        return explained[0];
    }

    async function listed() {
        return (await api('resources/attention?limit=1000')).findings.filter(isFinding).map(({ queue }) => queue);
    }

    /* Runs the command that queenctl why prints in a shell. Resolves to that command. */
    async function cure(queue) {
        const [, command] = /^ {2}To add a pause: (.*)$/m.exec((await finish(c, ['why', queue])).out) ?? assert.fail('no command');
        await finish(c, ['-c', command], { program: 'sh' });
        assert.equal(await finding(queue), undefined);
        return command.replace(queue, 'QUEUE');
    }

    return { filled, push, consume, failed, finding, listed, cure };
}

describe('dead letters without a pause between retries', () => {
    const c = useQueen({ workers: 1, env: { QUEEN_TENANCY_HEADER: 'true' } });
    const { filled, push, consume, failed, finding, listed, cure } = broker(c);

    it('are explained after an outage of the handler, and the printed command prevents them', async () => {
        const queue = await filled({ retryDelay: 1000 }, 20);
        let calls = 0; // This outage is counted in calls, so that a slow machine makes as many dead letters.
        assert.equal(await consume(queue, () => (++calls <= 40 ? 'failed' : 'completed')), 10);
        const { explanation, remedy } = await finding(queue);
        assert.match(explanation, /dead letters.*does not pause between retries, because enforce does not list retryDelay/);
        assert.match(remedy, /enforce=retryDelay\b.*QUEEN_DEFAULT_ENFORCE=retryDelay\b/);
        assert.equal(await cure(queue), 'queenctl configure QUEUE enforce=retryDelay');

        await push(queue, 20);
        let end; // Three pauses of a second outlast this outage on any machine.
        const handler = () => (performance.now() < (end ??= performance.now() + OUTAGE_MS) ? 'failed' : 'completed');
        assert.equal(await consume(queue, handler), 10);
    });

    for (const [what, options, change, command] of [
        ['a queue with its own list', { enforce: ['priority', 'maxSize'] },
            { enforce: ['maxSize', 'priority', 'retryDelay'] }, 'QUEUE enforce=maxSize,priority,retryDelay'],
        ['a queue with an empty list', { enforce: [] }, { enforce: ['retryDelay'] }, 'QUEUE enforce=retryDelay'],
        ['an enforced delay of 0', { enforce: ['retryDelay'], retryDelay: 0 }, { retryDelay: 1000 }, 'QUEUE retryDelay=1000'],
        ['a delay of 0 that is not enforced', { retryDelay: 0 }, { enforce: ['retryDelay'], retryDelay: 1000 }, 'QUEUE enforce=retryDelay retryDelay=1000'],
        ['a queue that retries later', { retryMode: 'later', retryDelay: 0 }, { retryDelay: 1000 }, 'QUEUE retryDelay=1000'],
        ['a job queue', { profile: 'jobs', retryDelay: 0 }, { retryDelay: 1000 }, 'QUEUE retryDelay=1000'],
        ['jobs without the profile', { leaseScope: 'message', enforce: [] }, { enforce: ['retryDelay'] }, 'QUEUE enforce=retryDelay'],
        ['a protected queue', { protected: true, enforce: [] }, { enforce: ['retryDelay'] }, '--override QUEUE enforce=retryDelay'],
    ]) {
        it(`have a cure for ${what}`, async () => {
            const queue = await failed(options), found = await finding(queue);
            assert.deepEqual(found.options, change);
            assert.equal(found.explanation.includes('retryDelay is 0'), options.retryDelay === 0);
            assert.doesNotMatch(found.remedy, /QUEEN_DEFAULT_ENFORCE/, 'the setting would not help');
            assert.equal(await cure(queue), `queenctl configure ${command}`);
        });
    }

    for (const [what, options] of [
        ['an ordered queue that pauses', { enforce: ['retryDelay'], retryDelay: 1 }],
        ['a queue that retries later', { retryMode: 'later', retryDelay: 1 }],
        ['a job queue that pauses', { profile: 'jobs', retryDelay: 1, retryLimit: 1 }],
        ['a queue without retries', { retryLimit: 0 }],
    ]) {
        it(`are not reported for ${what}`, async () => assert.equal(await finding(await failed(options)), undefined));
    }

    for (const [kind, options] of [['an ordered queue', {}], ['a job queue', { profile: 'jobs', retryDelay: 0 }]]) {
        it(`do not include an ack of dlq in ${kind}`, async () => {
            const queue = await filled(options, 2);
            assert.equal(await consume(queue, ({ data, deliveryAttempt }) => (data === 1 && deliveryAttempt === 1 ? 'failed' : 'dlq')), 2);
            assert.equal(await finding(queue), undefined);
        });

        it(`do not include a message that crashes its consumer in ${kind}`, async () => {
            const queue = await filled({ ...options, maxDeliveries: 1 });
            await until(async () => {
                await c.queen.pop(queue, { batch: 1, leaseSeconds: 1 });
                return (await c.queen.dlq({ queue })).json.messages.length === 1;
            }, 'a dead letter');
            assert.equal(await finding(queue), undefined);
        });

        it(`are reported for an hour in ${kind}, also behind newer dead letters`, async () => {
            const queue = await failed(options);
            await ageLetters(c.instance, queue, '30 minutes', 'failed_at');
            await push(queue, 1);
            assert.equal(await consume(queue, () => 'dlq'), 2);
            assert.ok(await finding(queue));
            await ageLetters(c.instance, queue, '30 minutes', 'failed_at');
            assert.equal(await finding(queue), undefined);
        });
    }

    it('stay with their tenant', async () => {
        const theirs = broker(c, { 'X-Queen-Tenant': randomUUID() }), queue = await theirs.failed({});
        await c.queen.configure(queue);
        assert.ok(await theirs.finding(queue));
        assert.deepEqual(await theirs.listed(), [queue]);
        assert.equal(await finding(queue), undefined);
        assert.ok(!(await listed()).includes(queue));
    });

    it('are announced by configure, even for the default delay', async () => {
        const warning = async (options) => (await c.queen.post('/api/v1/configure', { queue: unique(), options })).headers['queen-warning'];
        for (const retryDelay of [1000, 5000]) {
            assert.equal(await warning({ retryDelay }), 'option retryDelay has no effect until enforce lists retryDelay');
            for (const more of [{ enforce: ['retryDelay'] }, { retryMode: 'later' }, { profile: 'jobs' }]) {
                assert.equal(await warning({ retryDelay, ...more }), undefined);
            }
        }
        for (const options of [{}, { retryDelay: 0 }, { retryDelay: null }, { ttl: 3600, maxSize: 0, priority: 0, retryBackoff: 1 }]) {
            assert.equal(await warning(options), undefined);
        }
    });
});

describe('on a host that enforces other options', () => {
    const { failed, finding, cure } = broker(useQueen({ workers: 1, env: { QUEEN_DEFAULT_ENFORCE: ' priority, maxSize' } }));

    it('the cure keeps them', async () => {
        const queue = await failed({});
        assert.match((await finding(queue)).remedy, /QUEEN_DEFAULT_ENFORCE=maxSize,priority,retryDelay\b/);
        assert.equal(await cure(queue), 'queenctl configure QUEUE enforce=maxSize,priority,retryDelay');
    });
});

describe('on a host that enforces retryDelay', () => {
    const { failed, finding } = broker(useQueen({ workers: 1, env: { QUEEN_DEFAULT_ENFORCE: 'retryDelay' } }));

    it('only a queue whose own list omits it is reported', async () => {
        assert.equal(await finding(await failed({ retryDelay: 1 })), undefined);
        assert.deepEqual((await finding(await failed({ enforce: ['maxSize'] }))).options, { enforce: ['maxSize', 'retryDelay'] });
    });
});
