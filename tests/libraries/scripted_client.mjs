// A Node client whose answers, warnings and clock belong to the test. No broker runs.
import { Jobs } from '../../app/clients/node/index.mjs';

const USUAL_ANSWERS = {
    push: ({ body }) =>
        body.items.map((item) => ({ status: 'queued', transaction_id: item.transactionId })),
    resources: () => ({ options: { leaseScope: 'message' } }),
    definitions: () => ({ warnings: [] }),
};

export function refusal(status, fields) {
    return new Response(JSON.stringify({ error: 'refused', ...fields }), { status });
}

/**
 * `answers` has a function for the first part of each path. It returns a JSON value or a Response.
 * Advance `clock.ms` to let time pass.
 */
export function scriptedClient(t, options) {
    const answers = { ...USUAL_ANSWERS };
    const requests = [];
    const warnings = [];
    const clock = { ms: 0 };
    t.mock.method(performance, 'now', () => clock.ms);
    t.mock.method(console, 'warn', (text) => warnings.push(text));

    async function fetch(url, { body }) {
        const { pathname, searchParams } = new URL(url);
        const request = {
            route: pathname.split('/')[3],
            query: Object.fromEntries(searchParams),
            body: body && JSON.parse(body),
        };
        requests.push(request);
        const answer = answers[request.route](request);
        return answer instanceof Response ? answer : new Response(JSON.stringify(answer));
    }

    const jobs = new Jobs({ url: 'http://queen.invalid', fetch, ...options });
    const sentTo = (route) => requests.filter((request) => request.route === route);
    return { jobs, answers, requests, sentTo, warnings, clock };
}
