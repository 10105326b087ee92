// Hides a request from the application's tracers, if no caller's trace could own it.
// An import would break the bundles of applications without them, so it uses their globals.

const OPEN_TELEMETRY = Symbol.for('opentelemetry.js.api.1');
const SUPPRESS_TRACING = Symbol.for('OpenTelemetry SDK Context Key SUPPRESS_TRACING');

/**
 * The parts of the SDK that are registered. Each copy of OpenTelemetry's API finds them here.
 * @returns {{ context?: any, propagation?: any, trace?: any }}
 */
export function openTelemetry() {
    return Reflect.get(globalThis, OPEN_TELEMETRY) ?? {};
}

/**
 * Makes the request exactly once, whatever the tracers do.
 * @template Result
 * @param {() => Promise<Result>} request
 * @returns {Promise<Result>}
 */
export function untraced(request) {
    /** @type {Promise<Result> | undefined} */
    let result;
    function startOnce() {
        result ??= new Promise((resolve) => {
            resolve(request());
        });
        return result;
    }

    try {
        withoutOpenTelemetry(() => withoutSentry(startOnce));
    } catch {
        // A tracer has changed its internals, so the request gets a span.
    }
    return startOnce();
}

/** @param {() => void} call */
function withoutOpenTelemetry(call) {
    const { context } = openTelemetry();
    if (!context) return call();
    const suppressed = context.active().setValue(SUPPRESS_TRACING, true);
    return context.with(suppressed, call);
}

/**
 * Does what Sentry.suppressTracing() does where Sentry runs without OpenTelemetry.
 * @param {() => void} call
 */
function withoutSentry(call) {
    const sentry = Reflect.get(globalThis, '__SENTRY__');
    const scopes = sentry?.[sentry.version]?.acs;
    if (!scopes?.withScope) return call();
    // With OpenTelemetry, but without Sentry's context manager, withScope() forks no scope.
    const outer = scopes.getCurrentScope?.();
    return scopes.withScope((/** @type {any} */ scope) => {
        if (scope !== outer) {
            scope.setSDKProcessingMetadata?.({ __SENTRY_SUPPRESS_TRACING__: true });
        }
        call();
    });
}
