// Answers the requests of FakeJobs from memory. It has no clock and no limits.

/**
 * @typedef {object} AddedJob
 * @property {string} queue
 * @property {string} id
 * @property {any} payload
 * @property {import('../types.mjs').Job['state']} state
 * @property {number} attempts
 * @property {number} failures
 * @property {string | null} lastError
 * @property {number} [delaySeconds]
 * @property {string} [runAt]
 * @property {string} [uniqueKey]
 * @property {import('../types.mjs').Flow} [flow]
 * @property {Record<string, string>} [headers]
 * @property {unknown} [progress]
 * @property {unknown} [result]
 */

export const WAITING = ['scheduled', 'ready', 'retrying'];
/** @type {Record<string, string>} */
const STATE_IN_FLOW = {
    scheduled: 'scheduled',
    held: 'held',
    ready: 'open',
    running: 'open',
    retrying: 'open',
    dead: 'failed',
    cancelled: 'failed',
};

/** @param {AddedJob} job */
const shown = (job) => ({ ...job, transactionId: job.id, data: job.payload, consumerGroup: null });

/** @param {AddedJob} job @param {{ delaySeconds?: number, deliverAt?: string }} time */
function move(job, { delaySeconds, deliverAt: runAt }) {
    Object.assign(job, { delaySeconds, runAt });
    if (job.flow?.after && job.state !== 'retrying')
        job.state = delaySeconds || runAt ? 'scheduled' : 'held';
}

export class FakeBroker {
    /** @type {AddedJob[]} */
    jobs = [];
    /** @type {({ queue: string, key: string } & Record<string, unknown>)[]} */
    schedules = [];
    /** @type {Map<string, object>} */
    #options = new Map();

    /** @param {string} queue */
    optionsOf = (queue) => ({
        leaseScope: 'message',
        retryLimit: 3,
        paused: false,
        ...this.#options.get(queue),
    });

    /** @type {typeof fetch} */
    fetch = async (url, { method = '', body } = {}) => {
        const { pathname, searchParams } = new URL(String(url)),
            path = pathname.split('/').slice(3).map(decodeURIComponent);
        const answer = this.#answer(
            method,
            path,
            body && JSON.parse(String(body)),
            Object.fromEntries(searchParams),
        );
        this.release();
        return new Response(JSON.stringify(answer), { status: answer.status ?? 200 });
    };

    /** Releases each held job whose `after` is met. Later `after` jobs do not count. */
    release() {
        this.jobs.forEach((job, place) => {
            if (job.state !== 'held') return;
            const others = this.jobs.filter(
                ({ flow }, i) => flow?.key === job.flow?.key && (i < place || !flow?.after),
            );
            if (
                others.every(
                    ({ state }) =>
                        state === 'completed' ||
                        (job.flow?.after === 'ended' && STATE_IN_FLOW[state] === 'failed'),
                )
            ) {
                job.state = 'ready';
            }
        });
    }

    /** @type {(key: string, state: string | null) => object} */
    #flow(key, state) {
        const all = this.jobs.filter((job) => job.flow?.key === key && job.state !== 'completed');
        const only = (/** @type {string} */ name) =>
            all.filter((job) => STATE_IN_FLOW[job.state] === name);
        const scheduled = only('scheduled').length || undefined;
        return {
            key,
            scheduled,
            held: only('held').length,
            open: only('open').length,
            failed: only('failed').length,
            jobs: (state ? only(state) : all).map(shown),
            nextAfter: null,
        };
    }

    /** @type {(queue: string, query: Record<string, string>) => object} */
    #page(queue, { state, limit = '100', after = '-1' }) {
        const all = this.jobs.filter(
            (job, place) =>
                place > Number(after) && job.queue === queue && job.state === (state ?? job.state),
        );
        const page = all.slice(0, Number(limit));
        return {
            jobs: page.map(shown),
            nextAfter:
                page.length < all.length ? String(this.jobs.indexOf(all[page.length]) - 1) : null,
        };
    }

    /** @param {Record<string, import('../tasks/task_options.mjs').Definition>} queues */
    #define(queues) {
        for (const [queue, { options, schedules = {} }] of Object.entries(queues)) {
            this.#answer('POST', ['configure'], { queue, options });
            for (const [key, schedule] of Object.entries(schedules))
                this.#answer('PUT', ['schedules', queue, key], schedule);
        }
        return { warnings: [] };
    }

    /** @type {(method: string, path: string[], body: any, query?: Record<string, string>) => any} */
    #answer(method, [route, queue, name, action], body, query = {}) {
        if (route === 'flows') return this.#flow(queue, query.state);
        if (route === 'definitions') return this.#define(body.queues);
        if (route === 'push') return body.items.map(this.#push);
        if (route === 'jobs')
            return name
                ? this.#act(this.#find(queue, name), action, body)
                : this.#page(queue, query);
        if (route === 'timers') return body.map(this.#setTimer);
        if (route === 'schedules') {
            const others = this.schedules.filter(
                    (each) => each.queue !== queue || each.key !== name,
                ),
                deleted = others.length < this.schedules.length;
            this.schedules = method === 'PUT' ? [...others, { queue, key: name, ...body }] : others;
            return { deleted };
        }
        if (route === 'configure')
            this.#options.set(body.queue, { ...this.optionsOf(body.queue), ...body.options });
        return { options: this.optionsOf(body?.queue ?? name) };
    }

    /** @type {(queue: string, id: string) => AddedJob | undefined} */
    #find = (queue, id) => this.jobs.filter((job) => job.queue === queue && job.id === id).at(-1);

    /** @param {any} item */
    #store({
        queue,
        transactionId: id,
        payload,
        uniqueKey,
        flow,
        delaySeconds,
        deliverAt: runAt,
        headers,
    }) {
        const state = delaySeconds > 0 || runAt ? 'scheduled' : flow?.after ? 'held' : 'ready';
        this.jobs.push({
            queue,
            id,
            payload,
            uniqueKey,
            flow,
            delaySeconds,
            runAt,
            state,
            attempts: 0,
            failures: 0,
            lastError: null,
            ...(headers && { headers }),
        });
    }

    /** @param {any} item */
    #push = (item) => {
        const twin =
            this.#find(item.queue, item.transactionId) ??
            this.jobs.find(
                (job) =>
                    item.uniqueKey &&
                    job.queue === item.queue &&
                    job.uniqueKey === item.uniqueKey &&
                    job.attempts === 0 &&
                    WAITING.includes(job.state),
            );
        if (!twin) this.#store(item);
        return {
            status: twin ? 'duplicate' : 'queued',
            transaction_id: twin?.id ?? item.transactionId,
            flow: item.flow,
        };
    };

    /** @param {any} timer */
    #setTimer = (timer) => {
        const job = this.#find(timer.queue, timer.timerKey);
        if (job?.state === 'scheduled' && (job.headers || timer.headers))
            job.headers = timer.headers;
        if (job?.state === 'scheduled')
            Object.assign(job, {
                delaySeconds: timer.delaySeconds,
                runAt: timer.deliverAt,
                payload: timer.data,
            });
        else this.#store({ ...timer, transactionId: timer.txn, payload: timer.data });
    };

    /** @type {(job: AddedJob | undefined, action: string | undefined, body: any) => object} */
    #act(job, action, body) {
        if (!job) return { status: 404, error: 'Job not found' };
        if (action === 'progress' && job.state === 'running') job.progress = body.progress;
        else if (action === 'cancel' && !['completed', 'dead'].includes(job.state))
            job.state = 'cancelled';
        else if (action === 'run' && job.state === 'dead')
            Object.assign(job, {
                state: job.flow?.strict && job.flow.after ? 'held' : 'ready',
                attempts: 0,
                failures: 0,
            });
        else if (action === 'run' && [...WAITING, 'held'].includes(job.state)) job.state = 'ready';
        else if (action === 'move' && ['scheduled', 'held', 'retrying'].includes(job.state))
            move(job, body);
        else if (action) return { status: 409, state: job.state };
        return shown(job);
    }
}
