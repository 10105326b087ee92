// A team's nginx with the checkout's include files, and a FastCGI server that records what reaches it.
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { after } from 'node:test';
import { checkout } from '../../lib/instance.mjs';
import { scratchDirectory } from './setup.mjs';

const END_REQUEST = 3, PARAMS = 4, STDIN = 5, STDOUT = 6;

/* A directory that nginx can write, with a copy of nginx/ for the socket worker.sock beside it. */
export function useIncludes() {
    const dir = scratchDirectory();
    after(() => fs.rmSync(dir, { recursive: true }));
    fs.chmodSync(dir, 0o777);
    fs.cpSync(`${checkout}/nginx`, `${dir}/nginx`, { recursive: true });
    for (const name of fs.readdirSync(dir, { recursive: true }).filter((file) => file.endsWith('.conf'))) {
        const text = fs.readFileSync(`${dir}/${name}`, 'utf8');
        fs.writeFileSync(`${dir}/${name}`, text.replaceAll(/\/usr\/share\/queen|\/run\/queen/g, dir));
    }
    return dir;
}

/* Adds host names to those that an example's server admits, as its comment says. */
export const withNames = (example, ...names) => example.replace('^(localhost|', () => `^(${['localhost', ...names].map(RegExp.escape).join('|')}|`);

/* Sends the path as it is. Resolves to {status, headers, text}. */
export async function send(url, path, { body, ...options } = {}) {
    const request = (url.startsWith('https') ? https : http).request(url, { path, agent: false, method: body ? 'POST' : 'GET', ...options });
    const [answer] = await once(request.end(body), 'response');
    return { status: answer.statusCode, headers: answer.headers, text: await readText(answer) };
}

function record(type, content) {
    return Buffer.concat([Buffer.from([1, type, 0, 1, 0, content.length, 0, 0]), Buffer.from(content)]);
}

function parseParameters(bytes) {
    const parameters = {};
    let at = 0;
    const take = (count) => bytes.subarray(at, at += count);
    const takeLength = () => (bytes[at] < 128 ? take(1)[0] : take(4).readUInt32BE() & 0x7fffffff);
    while (at < bytes.length) {
        const nameLength = takeLength(), valueLength = takeLength();
        parameters[take(nameLength)] = String(take(valueLength));
    }
    return parameters;
}

/* Resolves to {targets, lines, close()}. It answers "queen", but hangs up on a target that ends in "die". */
export async function startRecorder(path) {
    const targets = [], lines = [];
    const server = net.createServer((socket) => {
        let input = Buffer.alloc(0);
        socket.on('error', () => {}).on('data', (data) => {
            input = Buffer.concat([input, data]);
            while (input.length >= 8 && input.length >= 8 + input.readUInt16BE(4) + input[6]) {
                const type = input[1], content = input.subarray(8, 8 + input.readUInt16BE(4));
                input = input.subarray(8 + content.length + input[6]);
                if (type === PARAMS && content.length > 0) {
                    const { REQUEST_METHOD, REQUEST_URI, HTTP_QUEEN_LINE } = parseParameters(content);
                    targets.push(REQUEST_METHOD && REQUEST_URI); // empty if a worker would refuse it
                    lines.push(HTTP_QUEEN_LINE);
                }
                if (type !== STDIN || content.length > 0) continue;
                if (targets.at(-1).endsWith('die')) {
                    socket.destroy();
                } else {
                    const answer = record(STDOUT, 'Content-Type: text/html\r\n\r\nqueen<!--# include virtual="/part" -->');
                    socket.write(Buffer.concat([answer, record(STDOUT, ''), record(END_REQUEST, Buffer.alloc(8))]));
                }
            }
        });
    });
    await once(server.listen({ path, writableAll: true }), 'listening');
    return { targets, lines, close: () => server.close() };
}
