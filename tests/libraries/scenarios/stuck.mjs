// A task whose every slot has a hung handler. The form runs a task driver.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { jobsOf } from '../form.mjs';

export function stuckScenarios(form) {
    const { add, ended } = jobsOf(form.context);

    async function isReported(queue) {
        const { json } = await form.context.queen.get(`/api/v1/resources/queues/${queue}/why`);
        return json.findings.some(({ state }) => state === 'worker_stuck');
    }

    it('says that a task is stuck until its handler ends, and runs the others', async (t) => {
        const single = await form.queue({ retryLimit: 0 });
        const other = await form.queue();
        const [hung] = await add(single, ['hang']);
        const worker = form.worker(t, { [single]: { concurrency: 1, timeoutSeconds: 0.1 }, [other]: {} });
        const becomesHealthy = (wanted) => worker.child.kill('SIGUSR2') && worker.becomesHealthy(wanted);

        await worker.says(`logged The worker is stuck, and starts no job of ${single}:`);
        await becomesHealthy(false);
        await worker.until(() => isReported(single));
        assert.equal(await isReported(other), false);
        const [unaffected] = await add(other, [0]);
        assert.equal((await ended(other, unaffected)).state, 'completed');

        form.release(hung);
        await worker.says(`logged The worker starts jobs of ${single} again`);
        await becomesHealthy(true);
        await worker.until(async () => !await isReported(single));
    });
}
