// Runs queenctl work for one test, and an HTTP server as its handler.
import { once } from 'node:events';
import http from 'node:http';
import { buffer } from 'node:stream/consumers';
import { until } from '../../lib/wait.mjs';
import { jsonLines, start } from './program.mjs';

/* Works for the group g. done(n) waits for the reports of n jobs, and says(pattern) for a text on stderr. */
export function startWorker(t, c, queue, args, { env, json = true } = {}) {
    const worker = start(c, ['work', queue, '--group', 'g', ...(json ? ['--json'] : []), ...args], { env });
    const state = () => `\n${worker.out.slice(-2000)}${worker.err.slice(-2000)}`;
    worker.reports = () => jsonLines(worker.out);
    worker.done = (count) => until(() => worker.reports().length >= count && worker.reports(), () => `${count} reports${state()}`, 60000);
    worker.outcomes = async (count) => (await worker.done(count)).map((report) => `${report.transactionId} ${report.outcome}`);
    worker.says = (pattern) => until(() => pattern.exec(worker.err), () => `${pattern}${state()}`, 60000);
    worker.abort = async () => {
        const repeat = setInterval(() => worker.child.kill(), 150);
        return worker.ended.finally(() => clearInterval(repeat));
    };
    t.after(() => (worker.child.spawnargs.includes('--post') ? worker.child.kill('SIGKILL') : worker.abort()));
    return worker;
}

/* handle(call, response) answers. A call has the request's headers, its body and the job's transaction id. */
export async function startHandler(t, handle = (_, response) => response.end(), { port = 0, create = http.createServer } = {}) {
    const calls = [];
    const server = create(async (request, response) => {
        const call = { headers: request.headers, method: request.method, url: request.url, id: request.headers['queen-job-transaction-id'], response };
        call.body = await buffer(request);
        calls.push(call);
        handle(call, response);
    });
    await once(server.listen(port, '127.0.0.1'), 'listening');
    const close = () => {
        server.close();
        server.closeAllConnections();
    };
    t.after(close);
    const called = (count) => until(() => calls.length >= count && calls, `${count} calls`, 60000);
    return { url: `http://127.0.0.1:${server.address().port}/jobs`, port: server.address().port, calls, called, close };
}
