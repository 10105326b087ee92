// For node --import. Loads Sentry and OpenTelemetry's HTTP instrumentation, which report to memory.
// With SHOW_SPANS, it also prints each span.
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url); // Their CommonJS builds load faster.
const { HttpInstrumentation } = require('@opentelemetry/instrumentation-http');
const { UndiciInstrumentation } = require('@opentelemetry/instrumentation-undici');
const { context, propagation, trace } = require('@opentelemetry/api');
const { AsyncLocalStorageContextManager } = require('@opentelemetry/context-async-hooks');
const { CompositePropagator, W3CBaggagePropagator, W3CTraceContextPropagator } = require('@opentelemetry/core');
const { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } = require('@opentelemetry/sdk-trace');
export const Sentry = require('@sentry/node');

class Exporter extends InMemorySpanExporter {
    export(spans, done) {
        if (process.env.SHOW_SPANS) spans.forEach(show);
        super.export(spans, done);
    }
}

function show({ name, attributes, status, links }) {
    const linked = links.map(({ context }) => context.spanId);
    console.log(`span ${JSON.stringify({ name, attributes, status: status.code, linked })}`);
}

export const exporter = new Exporter();
export const envelopes = [];

const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()];
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
propagation.setGlobalPropagator(new CompositePropagator({ propagators }));
for (const Instrumentation of [HttpInstrumentation, UndiciInstrumentation]) new Instrumentation().enable();
require('node:http'); // The instrumentation patches it when it is required.

Sentry.init({
    dsn: 'http://key@127.0.0.1/1',
    transport: () => ({
        async send(envelope) {
            envelopes.push(envelope);
            return {};
        },
        flush: async () => true,
    }),
    tracesSampleRate: 1,
    // That one turns a rejection without a handler into a warning, so it would fail no job.
    integrations: (defaults) => defaults.filter(({ name }) => name !== 'OnUnhandledRejection'),
    enableRuntimeChannelInjection: false, // It takes seconds, and requests are traced without it.
});
