// Continues a trace in a job. Its span follows OpenTelemetry's conventions for messaging.
import { errorText } from '../errors.mjs';
import { attemptOf } from '../execution/attempt.mjs';
import { openTelemetry } from '../http/untraced.mjs';

/**
 * @import { Attempt } from '../execution/attempt.mjs'
 * @import { RunningJob } from '../types.mjs'
 */

const ACTIVE_SPAN = Symbol.for('OpenTelemetry Context Key SPAN');
const KIND_CONSUMER = 4;
const STATUS_ERROR = 2;
const HEADER_ACCESS = { get: Reflect.get, set: Reflect.set, keys: Object.keys };
// Baggage can come from a visitor, and must not take a job's headers over the broker's limit.
const MAX_HEADER_LENGTH = 2048;

/** Returns the headers that carry the caller's trace. */
export function traceHeaders() {
    const { context, propagation } = openTelemetry();
    if (!context || !propagation) return undefined;
    /** @type {Record<string, string>} */
    const headers = {};
    propagation.inject(context.active(), headers, HEADER_ACCESS);
    const fitting = Object.entries(headers).filter(([, text]) => text.length <= MAX_HEADER_LENGTH);
    return Object.fromEntries(fitting);
}

/**
 * @param {RunningJob} job
 * @param {() => unknown} call
 * @returns {unknown} what the call returns
 */
export function inSpan(job, call) {
    const { context, propagation, trace } = openTelemetry();
    const attempt = context && trace && attemptOf(job);
    if (!attempt) return call();

    // The worker may have been started inside a span.
    const outside = context.active().deleteValue(ACTIVE_SPAN);
    const parent = propagation?.extract(outside, job.headers, HEADER_ACCESS) ?? outside;
    const producer = parent.getValue(ACTIVE_SPAN)?.spanContext();
    const options = {
        kind: KIND_CONSUMER,
        attributes: attributesOf(job, attempt),
        links: producer ? [{ context: producer }] : [],
    };
    /** @param {unknown} span */
    const run = (span) => record(span, job.signal, attempt, call);
    const tracer = trace.getTracer('queen-jobs');
    return tracer.startActiveSpan(`process ${job.queue}`, options, parent, run);
}

/**
 * @param {RunningJob} job
 * @param {Attempt} attempt
 */
function attributesOf(job, { origin }) {
    return {
        'messaging.system': 'queen',
        'messaging.operation.name': 'process',
        'messaging.operation.type': 'process',
        'messaging.destination.name': job.queue,
        'messaging.consumer.group.name': origin.consumerGroup,
        'messaging.message.id': job.id,
        ...serverOf(origin.url),
    };
}

/** @param {string} url */
function serverOf(url) {
    try {
        const { protocol, hostname, port } = new URL(url);
        const defaultPort = protocol === 'https:' ? 443 : 80;
        const address = hostname.replace(/^\[|\]$/g, '');
        return { 'server.address': address, 'server.port': Number(port || defaultPort) };
    } catch {
        return {}; // A passed fetch may take a relative URL.
    }
}

/**
 * Ends the span with the call, or when the job must stop, because the call may never return.
 * @param {any} span
 * @param {AbortSignal} signal
 * @param {Attempt} attempt
 * @param {() => unknown} call
 */
async function record(span, signal, attempt, call) {
    /**
     * @param {unknown} error
     * @param {string} type
     */
    function fail(error, type) {
        if (!span.isRecording()) return;
        if (!attempt.isPostponed) markFailed(span, error, type);
        span.end();
    }

    signal.addEventListener('abort', () => {
        const { timedOut, thrown } = attempt.forcedOutcome ?? {};
        if (timedOut) fail(signal.reason, 'TimeoutError');
        else if (thrown) fail(thrown, typeOf(thrown));
        else fail(signal.reason, 'JobCancelled');
    });
    try {
        return await call();
    } catch (error) {
        fail(error, typeOf(error));
        throw error;
    } finally {
        if (span.isRecording()) span.end();
    }
}

/**
 * @param {any} span
 * @param {unknown} error
 * @param {string} type
 */
function markFailed(span, error, type) {
    const [message] = errorText(error).split('\n');
    span.setAttribute('error.type', type);
    span.setStatus({ code: STATUS_ERROR, message });
    span.recordException(error ?? message);
}

/**
 * @param {any} error
 * @returns {string}
 */
function typeOf(error) {
    if (!error?.stack) return '_OTHER'; // The conventions' word for an error without a class.
    return error.name === 'Error' ? error.constructor.name : error.name;
}
