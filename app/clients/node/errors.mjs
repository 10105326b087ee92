// The package's errors, and the text that is stored for a thrown value.
import { inspect, types } from 'node:util';

const MAX_CAUSES = 5;
const MAX_CAUSE_DEPTH = 3;

/** The broker has refused a request. */
export class QueenError extends Error {
    name = 'QueenError';

    /**
     * @param {number} status
     * @param {string} text
     */
    constructor(status, text) {
        super(`Queen answered ${status}: ${text}`);
        this.status = status;
        /** @type {{ code?: string, state?: string, error?: string }} */
        this.answer = {};
        try {
            this.answer = JSON.parse(text) ?? {};
        } catch {
            // A proxy's error page has no fields.
        }
    }
}

/** Thrown by a handler when a retry cannot help. The job becomes a dead letter; under `queenctl work`, that needs --dead-on 422. */
export class PermanentError extends Error {
    name = 'PermanentError';
}

// A process may load this package by both import and require, so each copy recognises the other's errors.
for (const [name, type] of Object.entries({ QueenError, PermanentError })) {
    const brand = Symbol.for(`queen-jobs.${name}`);
    Object.defineProperty(type.prototype, brand, { value: true });
    Object.defineProperty(type, Symbol.hasInstance, {
        value(/** @type {unknown} */ error) {
            return this === type
                ? brand in Object(error)
                : Object.prototype.isPrototypeOf.call(this.prototype, Object(error));
        },
    });
}

/** What job.postpone() throws. */
export class Postponed extends Error {}

/** @type {(error: unknown, ...statuses: number[]) => error is QueenError} */
export const hasStatus = (error, ...statuses) =>
    error instanceof QueenError && statuses.includes(error.status);

/** A wrong URL or group gives 404 too. @type {(error: unknown) => boolean} */
export const isNotFound = (error) =>
    hasStatus(error, 404) &&
    Boolean(error.answer.error) &&
    !['no_such_route', 'no_such_group'].includes(error.answer.code ?? '');

/** One line for a failed request. fetch has the reason in the cause. @type {(error: any) => string} */
export const requestFailure = (error) =>
    `${error?.message ?? error}${error?.cause ? ` (${error.cause.message || error.cause.code})` : ''}`;

/**
 * Never throws. It leaves out an error's other properties, where HTTP and database clients keep credentials.
 * @param {any} error
 * @returns {string}
 */
export function errorText(error, depth = 0) {
    try {
        if (!(error instanceof Error || types.isNativeError(error))) return valueText(error);
        const { name, message, stack, cause, errors } = /** @type {AggregateError} */ (error);
        const causes = [cause, ...(Array.isArray(errors) ? errors : [])]
            .filter((each) => each != null && depth < MAX_CAUSE_DEPTH)
            .slice(0, MAX_CAUSES)
            .map((each) => errorText(each.stack ? each : (each.message ?? each), depth + 1));
        // The stack may lack the message: Sequelize takes it from another error.
        const frames = /\n\s+at [^]*/.exec(String(stack).replace(`: ${message}`, ''))?.[0] ?? '';
        return [
            `${name}: ${message || causes.map((text) => text.split('\n')[0]).join('; ')}${frames}`,
            ...causes,
        ].join('\nCaused by: ');
    } catch {
        return 'the handler threw a value that cannot be read';
    }
}

/** @type {(value: unknown) => string} */
function valueText(value) {
    try {
        return typeof value === 'string' ? value : (JSON.stringify(value) ?? inspect(value));
    } catch {
        return inspect(value, { depth: 1, breakLength: Infinity });
    }
}
