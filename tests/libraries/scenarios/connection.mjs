// A worker behind a gateway that refuses or cuts its requests.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { answer, hangUp, routeOf, startRelay } from '../../e2e/docs/relay.mjs';
import { sleep } from '../../lib/wait.mjs';
import { jobsOf } from '../form.mjs';

export function connectionScenarios(form) {
    const { context } = form, { add, ended } = jobsOf(context);

    it('asks for its token at each request, is healthy only with a valid one, and never logs it', async (t) => {
        const queue = await form.queue(), TOKEN_FILE = `${form.project}/${queue}`;
        let valid = 'secret-1';
        const QUEEN_URL = await startRelay(t, context.instance.url, ({ headers: { authorization } }, response) =>
            authorization !== `Bearer ${valid}` && answer(401, { error: `${authorization} has expired` })(response));
        fs.writeFileSync(TOKEN_FILE, 'secret-0\nsecret-0');
        const worker = form.worker(t, [queue], {}, { QUEEN_URL, TOKEN_FILE, HEALTH: '1' });
        await worker.says('the token has a character');
        assert.doesNotMatch(worker.out, /healthy true/);
        fs.writeFileSync(TOKEN_FILE, ' secret-1\n');
        await worker.becomesHealthy(true);
        valid = 'secret-2';
        const [id] = await add(queue, [1]);
        await worker.says('has expired');
        await worker.becomesHealthy(false);
        fs.writeFileSync(TOKEN_FILE, valid);
        assert.equal((await ended(queue, id)).state, 'completed');
        await worker.becomesHealthy(true);
        assert.doesNotMatch(worker.err, /secret/);
    });

    it("does not log the password of the broker's URL", async (t) => {
        const url = await startRelay(t, context.instance.url, (_, response) => hangUp(response));
        for (const credentials of ['ada:secret', 'secret']) {
            const worker = form.worker(t, ['q'], {}, { QUEEN_URL: url.replace('//', `//${credentials}@`) });
            await worker.says('cannot poll');
            assert.doesNotMatch(worker.err, /secret/);
        }
    });

    it('is not healthy while its polls, renewals or acks fail, or while it stops', async (t) => {
        const queue = await form.queue(), [id] = await add(queue, ['hold']);
        let refused;
        const QUEEN_URL = await startRelay(t, context.instance.url, (request, response) => routeOf(request) === refused && answer(503, {})(response));
        const worker = form.worker(t, [queue], { concurrency: 1, leaseSeconds: 12 }, { QUEEN_URL, HEALTH: '1' });
        await worker.becomesHealthy(true);
        for (const [route, cause] of [['lease'], ['ack', () => form.release(id)], ['pop', () => add(queue, [1])]]) {
            refused = route;
            await cause?.();
            await worker.becomesHealthy(false);
            refused = undefined;
            await worker.becomesHealthy(true);
        }
        await worker.says(...await add(queue, ['hold']));
        worker.child.kill();
        await worker.becomesHealthy(false);
    });

    it('backs off while only its long polls are refused', async (t) => {
        const times = [], QUEEN_URL = await startRelay(t, context.instance.url, (request, response) =>
            request.url.includes('timeout=30000') && times.push(performance.now()) && answer(503, {})(response));
        await form.worker(t, [await form.queue()], {}, { QUEEN_URL }).until(() => times.length > 5);
        assert.ok(times[5] - times[4] > 1500, 'the fifth pause is at least 1.6 s');
    });

    it('takes a poll that is cut after a while for no failure, unless a short one is cut too', async (t) => {
        const queue = await form.queue();
        let cuts = 0, cutsAll = false;
        const QUEEN_URL = await startRelay(t, context.instance.url, async (request, response) => {
            if (!request.url.includes(cutsAll ? '/pop/' : 'timeout=30000')) return false;
            const cut = cuts++ % 2 ? hangUp : answer(504, {});
            await sleep(1100); // the balancer's limit for an idle request
            return cut(response);
        });
        const worker = form.worker(t, [queue], {}, { QUEEN_URL, HEALTH: '1' });
        await worker.until(() => cuts > 2);
        assert.equal(worker.err, '');
        assert.match(worker.out, /^(healthy false\n)?healthy true\n$/);
        cutsAll = true;
        await worker.becomesHealthy(false);
    });
}
