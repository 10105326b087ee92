// A producer of tasks. A line of input makes concurrent calls: [{ queue: kind }, [job id], { token, options }].
import { AsyncLocalStorage } from 'node:async_hooks';
import readline from 'node:readline';
import { Jobs } from 'queen-jobs';

const CALLS = {
    add: (task, id) => task.add(0, { id }),
    delayed: (task, id) => task.add(0, { id, delaySeconds: 3600 }),
    unique: (task, id) => task.add(0, { id, uniqueKey: 'key' }),
    flow: (task, id) => task.add(0, { id, flow: { key: task.name, concurrency: 1 } }),
    many: (task, id) => task.addMany([{ payload: 0, id }, { payload: 0 }]),
    shared: (task, id) => Promise.all(['a', 'b', 'c', 'd', id].map((each) => task.add(0, { id: each }))),
    debounce: (task, id) => task.debounce(id, 0, { delaySeconds: 3600 }),
    schedule: (task, id) => task.schedule(id, 0, { everySeconds: 3600 }),
    pause: (task) => task.pause(),
    isPaused: (task) => task.isPaused(),
    counts: (task) => task.counts(),
    workers: (task) => task.workers(),
    clear: (task) => task.clear(),
    byName: (task) => jobs.add(task.name, 0),
};

const tokens = new AsyncLocalStorage();
const jobs = new Jobs({ token: () => tokens.getStore() });

for await (const line of readline.createInterface(process.stdin)) {
    const [calls, [id], { token, options }] = JSON.parse(line);
    const call = ([queue, kind]) => tokens.run(token, () => CALLS[kind](jobs.define(queue, options), id));
    try {
        console.log(JSON.stringify({ value: await Promise.all(Object.entries(calls).map(call)) }));
    } catch (error) {
        console.log(JSON.stringify({ error: error.message }));
    }
}
