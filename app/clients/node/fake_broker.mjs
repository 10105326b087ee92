// Answers the requests of FakeJobs from memory. It has no clock and no limits.

/**
 * @typedef {object} AddedJob
 * @property {string} queue
 * @property {string} id
 * @property {any} payload
 * @property {import('./jobs.mjs').Job['state']} state
 * @property {number} attempts
 * @property {number} failures
 * @property {string | null} lastError
 * @property {number} [delaySeconds]
 * @property {string} [runAt]
 * @property {string} [uniqueKey]
 * @property {unknown} [progress]
 * @property {unknown} [result]
 */

export const WAITING = ['scheduled', 'ready', 'retrying'];

export class FakeBroker {
    /** @type {AddedJob[]} */
    jobs = [];
    /** @type {({ queue: string, key: string } & Record<string, unknown>)[]} */
    schedules = [];
    /** @type {Map<string, object>} */
    #options = new Map();

    /** @param {string} queue */
    optionsOf = (queue) => ({ leaseScope: 'message', retryLimit: 3, ...this.#options.get(queue) });

    /** @type {typeof fetch} */
    fetch = async (url, { method = '', body } = {}) => {
        const path = new URL(String(url)).pathname.split('/').slice(3).map(decodeURIComponent);
        const answer = this.#answer(method, path, body && JSON.parse(String(body)));
        return new Response(JSON.stringify(answer), { status: answer.status ?? 200 });
    };

    /** @type {(method: string, path: string[], body: any) => any} */
    #answer(method, [route, queue, name, action], body) {
        if (route === 'push') return body.items.map(this.#push);
        if (route === 'jobs') return this.#act(this.#find(queue, name), action, body);
        if (route === 'timers') return body ? { results: body.map(this.#setTimer) } : { found: this.#find(queue, name)?.state === 'scheduled' };
        if (route === 'schedules') {
            const others = this.schedules.filter((each) => each.queue !== queue || each.key !== name), deleted = others.length < this.schedules.length;
            this.schedules = method === 'PUT' ? [...others, { queue, key: name, ...body }] : others;
            return { deleted };
        }
        if (route === 'configure') this.#options.set(body.queue, { ...this.optionsOf(body.queue), ...body.options });
        return { options: this.optionsOf(body?.queue ?? name) };
    }

    /** @type {(queue: string, id: string) => AddedJob | undefined} */
    #find = (queue, id) => this.jobs.filter((job) => job.queue === queue && job.id === id).at(-1);

    /** @param {any} item */
    #store({ queue, transactionId: id, payload, uniqueKey, delaySeconds, deliverAt: runAt }) {
        const state = delaySeconds > 0 || runAt ? 'scheduled' : 'ready';
        this.jobs.push({ queue, id, payload, uniqueKey, delaySeconds, runAt, state, attempts: 0, failures: 0, lastError: null });
    }

    /** @param {any} item */
    #push = (item) => {
        const twin = this.#find(item.queue, item.transactionId) ?? this.jobs.find((job) =>
            item.uniqueKey && job.queue === item.queue && job.uniqueKey === item.uniqueKey && job.attempts === 0 && WAITING.includes(job.state));
        if (!twin) this.#store(item);
        return { status: twin ? 'duplicate' : 'queued', transaction_id: twin?.id ?? item.transactionId };
    };

    /** @param {any} timer */
    #setTimer = (timer) => {
        const job = this.#find(timer.queue, timer.timerKey), waits = job?.state === 'scheduled';
        if (waits) Object.assign(job, { delaySeconds: timer.delaySeconds, runAt: timer.deliverAt }, 'data' in timer && { payload: timer.data });
        else this.#store({ ...timer, transactionId: timer.txn, payload: timer.data });
        return { status: waits ? 'rescheduled' : 'scheduled' };
    };

    /** @type {(job: AddedJob | undefined, action: string | undefined, body: any) => object} */
    #act(job, action, body) {
        if (!job) return { status: 404, error: 'Job not found' };
        if (action === 'progress' && job.state === 'running') job.progress = body.progress;
        else if (action === 'cancel' && !['completed', 'dead'].includes(job.state)) job.state = 'cancelled';
        else if (action === 'run' && job.state === 'dead') Object.assign(job, { state: 'ready', attempts: 0, failures: 0 });
        else if (action === 'run' && WAITING.includes(job.state)) job.state = 'ready';
        else if (action) return { status: 409, state: job.state };
        return { ...job, data: job.payload, consumerGroup: null };
    }
}
