// Reading the feed.
import assert from 'node:assert/strict';

/** One page, which must succeed. */
export async function feedPage(queen, body, options) {
    const answer = await queen.post('/api/v1/feed', body, options);
    assert.equal(answer.status, 200, answer.text);
    return answer.json;
}

/** The entries from `from`, or from the earliest, until a page has caught up. */
export async function feedEntries(queen, body, options) {
    const entries = [];
    for (let page = { next: body.from ?? 'earliest' }; !page.caughtUp;) {
        page = await feedPage(queen, { ...body, from: page.next }, options);
        entries.push(...page.entries);
    }
    return entries;
}

export const idsOf = (entries) => entries.map((entry) => entry.transactionId).join(' ');

/** Pushes items in one transaction. */
export const pushTogether = (queen, items) => queen.post('/api/v1/transaction', { operations: [{ type: 'push', items }] });
