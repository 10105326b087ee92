// A worker stops while its polls or acks are open.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { it } from 'node:test';
import { holdJobs } from '../../e2e/docs/held_answer.mjs';
import { answer, routeOf, startRelay } from '../../e2e/docs/relay.mjs';
import { sleep } from '../../lib/wait.mjs';
import { jobsOf, stop } from '../form.mjs';

const LONG_POLL = /workerId=.*timeout=30000/;

export function lateAnswerScenarios(form) {
    const { context } = form;
    const { add, get } = jobsOf(context);

    async function startWorker(t, queue, options, intercept) {
        const QUEEN_URL = await startRelay(t, context.instance.url, intercept);
        return form.worker(t, [queue], options, { QUEEN_URL });
    }

    /* The job with this id is in the answer that is held. */
    async function stopBeforeAnswer(worker, held, queue, id) {
        await worker.until(() => held.release);
        worker.child.kill();
        await sleep(1000); // the delay of the answer
        held.release();
        await worker.until(() => worker.code !== undefined, 'the worker exits');
        assert.deepEqual([worker.code, worker.err], [0, '']);
        assert.ok(!worker.out.includes(`start ${id}`));
        assert.equal((await get(queue, id)).state, 'ready');
        const { messages } = (await context.queen.pop(queue)).json;
        assert.deepEqual(messages.map((each) => [each.transactionId, each.deliveryAttempt]), [[id, 1]]);
    }

    it('gives back the job in a late answer to a poll', async (t) => {
        const queue = await form.queue({ maxDeliveries: 1 });
        const held = holdJobs('pop');
        let isWaiting = false;
        const worker = await startWorker(t, queue, {}, (request, ...rest) => {
            isWaiting ||= request.url.includes('timeout=30000');
            return held.intercept(request, ...rest);
        });
        await worker.until(() => isWaiting);
        await stopBeforeAnswer(worker, held, queue, ...await add(queue, [1]));
    });

    it('gives back the job in a late answer to an ack', async (t) => {
        const queue = await form.queue({ maxDeliveries: 1 });
        const [, next] = await add(queue, [1, 2]);
        const held = holdJobs('ack');
        const worker = await startWorker(t, queue, { concurrency: 1 }, held.intercept);
        await stopBeforeAnswer(worker, held, queue, next);
    });

    it('gives back the job in a late answer while its heartbeats fail', async (t) => {
        const queue = await form.queue({ maxDeliveries: 1 });
        const held = holdJobs('pop');
        const polls = [];
        const worker = await startWorker(t, queue, {}, (request, response, forward) => {
            if (routeOf(request) === 'workers') return answer(503, {})(response);
            if (routeOf(request) === 'pop') polls.push(request.url);
            return held.intercept(request, response, forward);
        });
        await worker.until(() => /timeout=\d{4}/.test(polls.at(-1)));
        await stopBeforeAnswer(worker, held, queue, ...await add(queue, [1]));
        assert.match(polls.at(-1), /&timeout=2000$/);
    });

    it('has a late poll ended, although its heartbeats overtake it', async (t) => {
        let sendPoll;
        let pollStatus;
        let announcements = 0;
        const worker = await startWorker(t, await form.queue(), {}, async (request, response, forward) => {
            if (LONG_POLL.test(request.url)) {
                // It would outlast the worker's limit for a request.
                request.url = request.url.replace('30000', '50000');
                sendPoll = () => forward((reply) => response.writeHead(pollStatus = reply.statusCode).end());
                return true;
            }
            if (routeOf(request) !== 'workers') return false;
            const body = JSON.parse(await text(request));
            const { status, json } = await context.queen.post(request.url, body);
            if (body.state === 'stopping' && ++announcements === 2) sendPoll();
            return answer(status, json)(response);
        });
        await worker.until(() => sendPoll);
        await stop(worker);
        assert.deepEqual([pollStatus, worker.err], [204, '']);
    });

    it('waits for a late answer only until its grace is over, and warns', async (t) => {
        const queue = await form.queue();
        await add(queue, [1]);
        const held = holdJobs('pop');
        const worker = await startWorker(t, queue, { graceSeconds: 0 }, held.intercept);
        await worker.until(() => held.release);
        await stop(worker);
        assert.match(worker.err, /stopped without the answer to a poll/);
    });
}
