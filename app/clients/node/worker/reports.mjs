// Tells the application of a worker's warnings and failed jobs.
// Nothing that its logger or onError does can harm the worker.
import { errorText } from '../errors.mjs';

/** @typedef {import('../types.mjs').RunningJob} RunningJob */

export class Reports {
    #logger;
    #onError;

    /** @param {import('./work_options.mjs').WorkOptions} options */
    constructor({ logger, onError }) {
        this.#logger = logger;
        this.#onError = onError;
    }

    /**
     * @param {string} text
     * @param {object} [fields] for a structured logger
     */
    warn = async (text, fields = {}) => {
        try {
            if (this.#logger) await this.#logger.warn(fields, text);
            else console.warn(text);
        } catch {
            console.warn(text);
        }
    };

    /**
     * Resolves when onError has ended, and never rejects.
     * @param {RunningJob} job
     * @param {unknown} error
     * @param {string} text the error as the broker stores it
     */
    async failure(job, error, text) {
        const fields = { queue: job.queue, jobId: job.id, attempt: job.attempt };
        this.warn(
            `The job ${job.id} of ${job.queue} failed in attempt ${job.attempt}: ${text}`,
            fields,
        );
        try {
            await this.#onError?.(error, /** @type {Required<RunningJob>} */ (job));
        } catch (thrown) {
            this.warn(
                `onError failed for the job ${job.id} of ${job.queue}: ${errorText(thrown)}`,
                fields,
            );
        }
    }
}
