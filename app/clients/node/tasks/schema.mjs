// Checks payloads with a Standard Schema.
// A job stores the schema's input, so that a transform applies only once.
import { requirePayload } from '../client/input.mjs';
import { PermanentError } from '../errors.mjs';

const MAX_ISSUES_IN_MESSAGE = 10;

/**
 * @typedef {object} Issue
 * @property {string} message
 * @property {ReadonlyArray<PropertyKey | { key: PropertyKey }> | undefined} [path]
 */

/** @typedef {{ value?: unknown, issues?: ReadonlyArray<Issue> | undefined }} Verdict */

/**
 * A Standard Schema, such as one of Zod, Valibot or ArkType.
 * @template [Input=unknown]
 * @template [Output=unknown]
 * @typedef {{ '~standard': { validate(value: unknown): Verdict | Promise<Verdict>,
 *     types?: { input: Input, output: Output } | undefined } }} Schema
 */

/** @param {Issue} issue */
function textOf({ path, message }) {
    if (!path?.length) return message;
    const keys = Array.from(path, (step) => String(Object(step).key ?? step));
    return `${keys.join('.')}: ${message}`;
}

/**
 * @param {string} task The task's name.
 * @param {Schema} schema
 * @param {unknown} payload
 * @param {new (text: string) => Error} [Refusal] What to throw if the payload does not fit.
 * @returns {unknown} The schema's output, or a promise of it if the schema is async.
 */
export function parsePayload(task, schema, payload, Refusal = PermanentError) {
    /** @param {Verdict} verdict */
    function outputOf({ value, issues }) {
        if (!issues) return value;
        const text = Array.from(issues, textOf).slice(0, MAX_ISSUES_IN_MESSAGE).join('; ');
        const error = new Refusal(`the payload does not fit the schema of ${task}: ${text}`);
        throw Object.assign(error, { issues });
    }

    const verdict = schema['~standard'].validate(payload);
    return 'then' in verdict ? verdict.then(outputOf) : outputOf(verdict);
}

/**
 * Checks a payload in the form that the worker will get, in which a Date is a string.
 * @param {string} task The task's name.
 * @param {Schema | undefined} schema
 * @param {unknown} payload
 * @returns {unknown} A promise if the schema is async.
 */
export function checkPayload(task, schema, payload) {
    requirePayload(payload);
    if (!schema) return undefined;
    const stored = JSON.parse(JSON.stringify(payload));
    return parsePayload(task, schema, stored, TypeError);
}
