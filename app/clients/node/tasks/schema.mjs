// Checks payloads with a Standard Schema. A job stores the schema's input, so that a transform applies only once.
import { PermanentError } from '../errors.mjs';

const MAX_ISSUES = 10; // in an error's text

/**
 * @typedef {{ message: string, path?: ReadonlyArray<PropertyKey | { key: PropertyKey }> | undefined }} Issue
 * @typedef {{ value?: unknown, issues?: ReadonlyArray<Issue> | undefined }} Verdict
 */

/**
 * @template [Input=unknown]
 * @template [Output=unknown]
 * @typedef {{ '~standard': { validate(value: unknown): Verdict | Promise<Verdict>,
 *     types?: { input: Input, output: Output } | undefined } }} Schema
 */

/** @param {Issue} issue */
const textOf = ({ path, message }) =>
    path?.length
        ? `${Array.from(path, (step) => String(Object(step).key ?? step)).join('.')}: ${message}`
        : message;

/**
 * Returns the schema's output, or its promise if the schema is async.
 * @type {(task: string, schema: Schema, payload: unknown, Refusal?: new (text: string) => Error) => unknown}
 */
export function parsePayload(task, schema, payload, Refusal = PermanentError) {
    /** @param {Verdict} verdict */
    const outputOf = ({ value, issues }) => {
        if (!issues) return value;
        const text = Array.from(issues, textOf).slice(0, MAX_ISSUES).join('; ');
        throw Object.assign(
            new Refusal(`the payload does not fit the schema of ${task}: ${text}`),
            { issues },
        );
    };
    const verdict = schema['~standard'].validate(payload);
    return 'then' in verdict ? verdict.then(outputOf) : outputOf(verdict);
}

/** Checks what the worker will get, where a Date is a string. @type {(task: string, schema: Schema | undefined, payload: unknown) => unknown} */
export function checkPayload(task, schema, payload) {
    if (payload === undefined) throw new TypeError('a job needs a payload, which may be null');
    return schema && parsePayload(task, schema, JSON.parse(JSON.stringify(payload)), TypeError);
}
