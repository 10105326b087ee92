// Python's fake behaves like the broker. libraries/test_task_fakes.py has what only the fake does.
import { after, before, describe } from 'node:test';
import { checkout } from '../lib/instance.mjs';
import { useQueen } from '../lib/queen.mjs';
import { Form } from '../libraries/form.mjs';
import { fakeScenarios } from '../libraries/scenarios/fakes.mjs';
import { queueCallScenarios } from '../libraries/scenarios/queue_calls.mjs';
import { pythonWith } from './venv.mjs';

const CALLS = [
    'add', 'addOrFind', 'addMany', 'debounce', 'get', 'list', 'move', 'cancel', 'retry',
    'schedule', 'unschedule', 'pause', 'resume', 'isPaused', 'counts', 'workers', 'clear',
    'flow', 'start', 'stop',
];
const command = [await pythonWith('django'), 'fake_driver.py'];

/* Python takes a last argument that is an object as keywords. */
function callOf(driver, name, method) {
    return (...args) => {
        const options = args.at(-1)?.constructor === Object ? args.pop() : {};
        return driver.call(method, [name, ...args], options);
    };
}

describe('in Python', { timeout: 600000 }, () => {
    const form = new Form(useQueen(), 'Python', `${checkout}/tests/clients/libraries`, command, {
        PYTHONPATH: `${checkout}/app/clients/python`,
        PYTHONPYCACHEPREFIX: `${checkout}/build/clients/pycache`,
    });

    for (const isFake of [false, true]) {
        describe(isFake ? 'the fake' : 'the broker', { concurrency: 4 }, () => {
            const cleanUps = [];
            let driver;
            before(() => {
                driver = form.client({ after: (cleanUp) => cleanUps.push(cleanUp) }, { FAKE: isFake ? '1' : '' });
            });
            after(() => cleanUps.forEach((cleanUp) => cleanUp()));

            const open = async (name, options) => {
                await driver.call('define', [name], options);
                const calls = CALLS.map((method) => [method, callOf(driver, name, method)]);
                return { name, isFake, ...Object.fromEntries(calls) };
            };
            fakeScenarios(open);
            if (!isFake) queueCallScenarios(form.context, open);
        });
    }
});
