// In Node, a write that cannot join a transaction rejects one before it sends anything.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FakeJobs, Jobs } from '../../app/clients/node/index.mjs';

const LATER = { delaySeconds: 60 };
const HOURLY = { everySeconds: 3600 };
const REFUSAL = { name: 'TypeError', message: /cannot join a transaction|unknown option tx/ };
const tx = { query: () => assert.fail('a statement was sent') };

// Each call's arguments, without the name of the queue.
const COMMON = {
    cancel: ['id'],
    retry: ['id'],
    move: ['id', LATER],
    debounce: ['key', 1, LATER],
    schedule: ['key', 1, HOURLY],
    unschedule: ['key'],
};
const OF_TASK = {
    ...COMMON,
    pause: [],
    resume: [],
    clear: [],
    add: [1, {}],
};
const BY_NAME = {
    ...COMMON,
    createQueue: [],
    add: [1],
    addOrFind: [1],
    addMany: [[{ payload: 1 }]],
};

async function assertRefuses(call, values) {
    await assert.rejects(call(...values, { tx }), REFUSAL);
    await assert.rejects(call(...values, tx), TypeError);
    const options = values.at(-1);
    if (options === LATER || options === HOURLY) {
        await assert.rejects(call(...values.slice(0, -1), { ...options, tx }), REFUSAL);
    }
}

const clients = {
    Jobs: new Jobs({ fetch: () => assert.fail('a request was made') }),
    FakeJobs: new FakeJobs(),
};
for (const [kind, jobs] of Object.entries(clients)) {
    describe(`${kind} refuses tx`, () => {
        const task = jobs.define('mail');
        for (const [name, values] of Object.entries(OF_TASK)) {
            it(`in task.${name}`, () => assertRefuses(task[name].bind(task), values));
        }
        for (const [name, values] of Object.entries(BY_NAME)) {
            it(`in jobs.${name}`, () => assertRefuses(jobs[name].bind(jobs, 'mail'), values));
        }
    });
}

it('serves other extra arguments, and a payload with a field tx', async () => {
    const jobs = new FakeJobs();
    const task = jobs.define('mail');
    const ids = [await task.add({ tx: 1 }), await jobs.add('mail', { tx: 2 })];
    await Promise.all(ids.map(task.cancel.bind(task)));
    for (const id of ids) assert.equal((await task.get(id, { tx: undefined })).state, 'cancelled');
});
