// A reporter for `node --test`: one line of JSON for each test, with `error` if it failed.
export default async function* report(events) {
    let stderr = '';
    for await (const { type, data } of events) {
        if (type === 'test:stderr') stderr += data.message;
        if (type === 'test:stdout' && /^crashed: /m.test(data.message)) yield `${data.message}\n`; // of pool/crashes.mjs
        if (type === 'test:pass' && data.details.type !== 'suite' && !data.skip) yield `${JSON.stringify({ test: data.name })}\n`;
        if (type === 'test:fail' && data.details.error.failureType !== 'subtestsFailed') {
            const { cause, message } = data.details.error;
            yield `${JSON.stringify({ test: data.name, error: cause?.stack ?? `${message}\n${stderr}` })}\n`;
        }
    }
}
