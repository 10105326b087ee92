// On every route, a group whose condition always holds gets the answers of a plain one.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { byQueue, byTenant, noData, spanning } from '../../lib/tenant_routes.mjs';
import { differences, normalAnswer, normalText } from '../../lib/twins/compare.mjs';
import { BUSY, end, LATER } from '../../lib/twins/history.mjs';
import { MESSAGES, REPORTS, SERIES, WITHOUT_GROUP } from '../../lib/twins/reports.mjs';
import { ALWAYS, GROUP_PATH, lastingDifferences, useTwins } from '../../lib/twins/twin.mjs';

const ROUTES = [...Object.keys(byQueue), ...Object.keys(byTenant), ...noData, ...spanning];
const twins = useTwins(), [plain, filtered] = twins;
const onBoth = (action) => Promise.all(twins.map(action));

async function reportDifferences({ name, method, target, body, part = (whole) => whole }) {
    const answers = await onBoth(async (twin) => {
        const call = await twin.read(method, target(twin), body);
        return normalAnswer({ ...call, body: call.status === 200 ? part(call.body) : call.body }, twin);
    });
    return differences(`${method} ${name} `, ...answers);
}

function callDifferences() {
    const [expected, given] = twins.map((twin) => twin.calls.splice(0));
    return expected.flatMap((call, i) => differences(
        normalText(`${call.method} ${call.path} ${JSON.stringify(call.sent ?? '').slice(0, 200)} `, plain.partitionNames),
        normalAnswer(call, plain), given[i] && normalAnswer(given[i], filtered)));
}

async function assertAlike(stage, reports) {
    const outcomes = await Promise.allSettled(twins.map((twin) => twin.live(stage)));
    const found = [...outcomes.flatMap(({ reason }) => reason?.stack ?? []), ...callDifferences()];
    for (const report of reports) found.push(...await lastingDifferences(twins, () => reportDifferences(report)));
    assert.equal(found.length, 0, found.join('\n'));
}

/** As in the route table, a name takes precedence over a wildcard. */
function routeOf(request) {
    const matching = ROUTES.filter((route) => new RegExp(`^${route.replaceAll(':', '[^/]+').replace('*', '.+')}$`).test(request));
    return matching.sort((a, b) => a.split(/[:*]/).length - b.split(/[:*]/).length || b.length - a.length)[0];
}

describe('a plain group and its filtered twin', () => {
    for (const [name, stage] of Object.entries(BUSY)) it(`agree after ${name}`, () => assertAlike(stage, [...REPORTS, ...MESSAGES, ...SERIES]));

    it('differ in their condition', async () => {
        assert.deepEqual(await onBoth(async (twin) => (await twin.peek(GROUP_PATH)).where), [undefined, ALWAYS]);
    });

    for (const [name, stage] of Object.entries(LATER)) it(`agree after ${name}`, () => assertAlike(stage, REPORTS));

    it('agree while the group and the queue are deleted', () => assertAlike(end, []));

    it('have been compared on every route that can have a group', () => {
        const compared = new Set([...plain.requested].map(routeOf));
        const isExcused = (route) => Object.values(WITHOUT_GROUP).some((routes) => routes.test(route));
        assert.deepEqual(ROUTES.filter((route) => compared.has(route) === isExcused(route)), []);
    });
});
