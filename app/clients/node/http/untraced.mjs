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
 * @template Result
 * @param {() => Result} call
 * @returns {Result}
 */
export function untraced(call) {
    const { context } = openTelemetry();
    if (!context) return withoutSentry(call);
    const suppressed = context.active().setValue(SUPPRESS_TRACING, true);
    return context.with(suppressed, () => withoutSentry(call));
}

/**
 * Does what Sentry.suppressTracing() does where Sentry runs without OpenTelemetry.
 * @template Result
 * @param {() => Result} call
 * @returns {Result}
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
        return call();
    });
}
