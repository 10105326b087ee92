// The times in the Node worker's rules for suspects, which the scenarios cannot check.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Suspects } from '../../app/clients/node/worker/suspects.mjs';

it('suspects that have paused a worker for five seconds leave it five for other jobs', (t) => {
    let now = 0;
    t.mock.method(performance, 'now', () => now);
    const suspects = new Suspects(() => {});
    const delays = Array.from({ length: 6 }, () => {
        const message = { leaseExpiries: 2 }, delay = suspects.admit(message, 3);
        now += 3000;
        suspects.remove(message);
        return delay;
    });
    assert.deepEqual(delays, [0, 0, 5, 2, 0, 0]);
});

it('a suspect is given back for half the time of the job in its way, from 1 to 60 seconds', (t) => {
    let now = 0;
    t.mock.method(performance, 'now', () => now);
    const suspects = new Suspects(() => {});
    suspects.admit({ leaseExpiries: 1 }, 3);
    for (const [seconds, delay] of [[0, 1], [20, 10], [3600, 60]]) {
        now = seconds * 1000;
        assert.equal(suspects.admit({ leaseExpiries: 2 }, 3), delay);
    }
});
