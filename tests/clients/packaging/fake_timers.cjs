// Adds jobs while no timer fires, as in a test with fake timers.
const timerPromises = require('node:timers/promises');

const [url, when] = process.argv.slice(2);

function stopTimers() {
    for (const name of ['setTimeout', 'setInterval', 'setImmediate']) {
        globalThis[name] = () => {};
        timerPromises[name] = () => new Promise(() => {});
    }
}

if (when === 'before') stopTimers();
const { Jobs } = require('./node_modules/queen-jobs/dist/index.js');
if (when === 'after') stopTimers();

const jobs = new Jobs({ url });
const adds = Array.from({ length: 8 }, (_, n) => jobs.add('mail', n));
Promise.all(adds).then((ids) => console.log(`added ${ids.length}`));
