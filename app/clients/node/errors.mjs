// The package's errors, and the text that is stored for a thrown value.
import { inspect } from 'node:util';

const MAX_CAUSES = 5;
const MAX_CAUSE_DEPTH = 3;
const STACK_FRAMES = /\n\s+at [^]*/;

/** The broker has refused a request. */
export class QueenError extends Error {
    name = 'QueenError';

    /**
     * @param {number} status The HTTP status.
     * @param {string} text The body of the answer.
     */
    constructor(status, text) {
        super(`Queen answered ${status}: ${text}`);
        /** The HTTP status, such as 429 for a full queue. */
        this.status = status;
        /**
         * The fields of the answer. It has none if the answer is not JSON.
         * @type {{ code?: string, state?: string, error?: string }}
         */
        this.answer = {};
        try {
            this.answer = JSON.parse(text) ?? {};
        } catch {
            // A proxy's error page has no fields.
        }
    }
}

/**
 * Throw it from a handler when a retry cannot help. The job is then dead at once.
 * Under `queenctl work`, that needs `--dead-on 422`.
 * @example
 * if (!user) throw new PermanentError('the account was deleted');
 */
export class PermanentError extends Error {
    name = 'PermanentError';
}

/**
 * What `job.postpone()` throws to end the handler. It is not a failure, so `around` should not
 * report it as one.
 * @example
 * const around = (job, run) =>
 *     run().catch((error) => {
 *         if (!(error instanceof JobPostponed)) report(error);
 *         throw error;
 *     });
 */
export class JobPostponed extends Error {
    name = 'JobPostponed';
}

/**
 * Makes `instanceof` recognise the errors of another copy of this package. A process has two
 * copies if a bundle brings its own.
 * @param {Function} errorClass
 * @param {string} name A minifier may change the class's own name.
 */
function shareBetweenCopies(errorClass, name) {
    const brand = Symbol.for(`queen-jobs.${name}`);
    Object.defineProperty(errorClass.prototype, brand, { value: true });
    Object.defineProperty(errorClass, Symbol.hasInstance, {
        /** @param {unknown} error */
        value(error) {
            if (this === errorClass) return brand in Object(error);
            // A subclass inherits this method, and keeps the usual rule.
            return Object.prototype.isPrototypeOf.call(this.prototype, Object(error));
        },
    });
}

shareBetweenCopies(QueenError, 'QueenError');
shareBetweenCopies(PermanentError, 'PermanentError');
shareBetweenCopies(JobPostponed, 'JobPostponed');

/**
 * @param {unknown} error
 * @param {...number} statuses
 * @returns {error is QueenError}
 */
export function hasStatus(error, ...statuses) {
    return error instanceof QueenError && statuses.includes(error.status);
}

/**
 * Whether the broker has no such job or queue. A wrong URL or group also gives 404.
 * @param {unknown} error
 */
export function isNotFound(error) {
    if (!hasStatus(error, 404)) return false;
    const isFromBroker = Boolean(error.answer.error);
    const isWrongAddress = ['no_such_route', 'no_such_group'].includes(error.answer.code ?? '');
    return isFromBroker && !isWrongAddress;
}

/**
 * Whether the broker has refused a task's request because its queue must be created first.
 * @param {unknown} error
 */
export function isQueueMissing(error) {
    return hasStatus(error, 404) && error.answer.code === 'no_such_queue';
}

/**
 * Whether the token's grants do not allow the request.
 * @param {unknown} error
 */
export function isOutOfScope(error) {
    return hasStatus(error, 403) && error.answer.code === 'scope_denied';
}

/**
 * Describes a failed request in one line. fetch puts the reason into the error's cause.
 * @param {any} error
 */
export function requestFailure(error) {
    const message = `${error?.message ?? error}`;
    if (!error?.cause) return message;
    return `${message} (${error.cause.message || error.cause.code})`;
}

/**
 * Describes a thrown value with its stack and causes, and never throws. It leaves out an error's
 * other properties, where HTTP and database clients keep credentials.
 * @param {any} error
 * @param {number} [depth] 1 for a cause, 2 for the cause of a cause, and so on.
 * @returns {string}
 */
export function errorText(error, depth = 0) {
    try {
        const isError = error instanceof Error || Error.isError(error);
        if (!isError) return valueText(error);

        const causes = depth < MAX_CAUSE_DEPTH ? causesOf(error) : [];
        const causeTexts = causes.map((cause) => errorText(cause, depth + 1));
        const summary = error.message || causeTexts.map((text) => text.split('\n')[0]).join('; ');
        return [`${error.name}: ${summary}${framesOf(error)}`, ...causeTexts].join('\nCaused by: ');
    } catch {
        return 'the handler threw a value that cannot be read';
    }
}

/**
 * Returns an error's cause, and the parts of an AggregateError.
 * @param {{ cause?: any, errors?: unknown }} error
 * @returns {unknown[]}
 */
function causesOf({ cause, errors }) {
    const parts = Array.isArray(errors) ? errors : [];
    return [cause, ...parts]
        .filter((each) => each != null)
        .slice(0, MAX_CAUSES)
        .map((each) => (each.stack ? each : (each.message ?? each)));
}

/**
 * Returns the stack without its heading, which can be wrong: Sequelize copies another error's.
 * @param {Error} error
 */
function framesOf({ stack, message }) {
    const withoutMessage = String(stack).replace(`: ${message}`, '');
    return STACK_FRAMES.exec(withoutMessage)?.[0] ?? '';
}

/** @param {unknown} value */
function valueText(value) {
    if (typeof value === 'string') return value;
    try {
        return JSON.stringify(value) ?? inspect(value);
    } catch {
        return inspect(value, { depth: 1, breakLength: Infinity });
    }
}
