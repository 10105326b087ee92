// Continues a trace in a job. Each copy of OpenTelemetry's API finds the SDK under one global symbol, and so does this file.
// An import would break the bundles of applications that lack the API.
import { errorText, JobPostponed } from '../errors.mjs';

const API = Symbol.for('opentelemetry.js.api.1');
const ACTIVE_SPAN = Symbol.for('OpenTelemetry Context Key SPAN');
const KIND_CONSUMER = 4;
const STATUS_ERROR = 2;
const MAX_HEADER_LENGTH = 2048; // Baggage can come from a visitor, and must not take a job's headers over the broker's limit.

export function traceHeaders() {
    const { context, propagation } = Reflect.get(globalThis, API) ?? {};
    if (!context || !propagation) return undefined;
    /** @type {Record<string, string>} */
    const headers = {};
    propagation.inject(context.active(), headers, { set: Reflect.set });
    return Object.fromEntries(
        Object.entries(headers).filter(([, value]) => value.length <= MAX_HEADER_LENGTH),
    );
}

/** @type {(job: import('../types.mjs').RunningJob, call: () => unknown) => unknown} */
export function inSpan(job, call) {
    const { context, propagation, trace } = Reflect.get(globalThis, API) ?? {};
    if (!context || !trace) return call();
    const outside = context.active().deleteValue(ACTIVE_SPAN); // The worker may have been started inside a span.
    const parent =
        propagation?.extract(outside, job.headers, { get: Reflect.get, keys: Object.keys }) ??
        outside;
    const attributes = {
        'messaging.system': 'queen',
        'messaging.operation.type': 'process',
        'messaging.destination.name': job.queue,
        'messaging.message.id': job.id,
    };
    return trace
        .getTracer('queen-jobs')
        .startActiveSpan(
            `process ${job.queue}`,
            { kind: KIND_CONSUMER, attributes },
            parent,
            (/** @type {unknown} */ span) => record(span, job.signal, call),
        );
}

/** A handler that has timed out may never return. @type {(span: any, signal: AbortSignal, call: () => unknown) => Promise<unknown>} */
async function record(span, signal, call) {
    /** @param {unknown} error */
    const fail = (error) => {
        if (!span.isRecording()) return;
        const message = errorText(error).split('\n')[0];
        span.recordException(error ?? message);
        span.setStatus({ code: STATUS_ERROR, message });
        span.end();
    };
    signal.addEventListener('abort', () => fail(signal.reason));
    try {
        return await call();
    } catch (error) {
        if (!(error instanceof JobPostponed)) fail(error);
        throw error;
    } finally {
        if (span.isRecording()) span.end();
    }
}
