// The arithmetic of the part waits.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { emptySlots, randomly } from './waits.mjs';

it('a seed fixes the arrivals and durations, and all seeds give the same amount of work', () => {
    const [first, again, other] = [1, 1, 2].map((seed) => randomly(100, 1000, seed));
    assert.deepEqual(first, again);
    assert.notDeepEqual(first, other);
    for (const jobs of [first, other]) assert.equal(Math.round(jobs.reduce((ms, job) => ms + job.handlerMs, 0)), 8000);
});

it('an empty slot counts only if a job was waiting for it', () => {
    const jobs = [[0, 1, 50], [0, 2, 20], [5, 23, 90], [6, 57, 60], [70, 75, 80]].map(([added, started, ended]) => ({ added, started, ended }));
    assert.deepEqual(emptySlots(jobs, 2), [3, 7]);
});
