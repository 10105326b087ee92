// The Python worker. tests/libraries runs the same scenarios in Node.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { useQueen } from '../lib/queen.mjs';
import { jobsOf } from '../libraries/form.mjs';
import { workerScenarios } from '../libraries/scenarios/all.mjs';
import { useForms } from './libraries/forms.mjs';

describe('the worker of the library', { timeout: 900000 }, () => {
    const context = useQueen({ workers: 1 }), [, plain, asynchronous] = useForms(context), { add, ended, outcomes } = jobsOf(context);

    workerScenarios(context, [plain, asynchronous]);

    it('uses the default executor of the application', async (t) => {
        const queue = await asynchronous.queue(), [id] = await add(queue, ['ownExecutor']);
        asynchronous.worker(t, [queue]);
        assert.equal((await ended(queue, id)).result, 'own_0');
    });

    it('exits although a thread of an async handler hangs', async (t) => {
        const queue = await plain.queue(), [id] = await add(queue, ['hangInThread']), worker = plain.worker(t, [queue], { graceSeconds: 0 });
        await worker.says('in a thread');
        worker.child.kill();
        await worker.until(() => worker.child.exitCode === 0);
        assert.equal((await outcomes(queue, id))[0], 'postponed');
    });
});
