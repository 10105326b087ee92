// The limit that nginx and FastCGI set: a bare nginx in front of workers that do nothing.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout, freePort, run, signal } from '../lib/instance.mjs';
import { until } from '../lib/wait.mjs';
import { asArguments, generate, middle } from './measure.mjs';
import { line } from './report.mjs';

const NULL_WORKER = path.join(process.env.QUEEN_BUILD_DIR || path.join(checkout, 'build'), 'bin', 'null-worker');
const WORKERS = Math.ceil(os.cpus().length / 2); // as many as an instance has

/** @param {string} dir @param {number} port */
function nginxConf(dir, port) {
  return `
daemon off; worker_processes auto; pid ${dir}/nginx.pid;
events { worker_connections 1024; }
http {
    access_log off; keepalive_requests 100000000; tcp_nodelay on;
    client_body_temp_path ${dir}/b; fastcgi_temp_path ${dir}/f; proxy_temp_path ${dir}/p; uwsgi_temp_path ${dir}/u; scgi_temp_path ${dir}/s;
    upstream workers { server unix:${dir}/null.sock; keepalive 256; keepalive_requests 1000000000; }
    server {
        listen 127.0.0.1:${port};
        location /constant { default_type application/json; return 200 '{"status":"ok"}'; }
        location / {
            client_body_buffer_size 128k;
            fastcgi_pass workers; fastcgi_keep_conn on; fastcgi_pass_request_headers off;
            fastcgi_param REQUEST_METHOD $request_method; fastcgi_param REQUEST_URI $request_uri; fastcgi_param CONTENT_LENGTH $content_length;
        }
    }
}`;
}

/** Resolves to what `body` does with the port, once a worker answers there.
 * @template T @param {(port: number) => Promise<T>} body */
export async function onNullWorkers(body) {
  const dir = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-ceiling-')), port = await freePort();
  fs.chmodSync(dir, 0o755);
  fs.writeFileSync(`${dir}/nginx.conf`, nginxConf(dir, port));
  const nginx = spawn('/usr/sbin/nginx', ['-e', 'stderr', '-c', `${dir}/nginx.conf`, '-p', dir], { stdio: ['ignore', 'ignore', 'inherit'] });
  const ended = once(nginx, 'close');
  try {
    await run('spawn-fcgi', ['-s', `${dir}/null.sock`, '-M', '0666', '-F', String(WORKERS), '-P', `${dir}/pids`, '--', NULL_WORKER]);
    await until(async () => (await fetch(`http://127.0.0.1:${port}/null`).catch(() => null))?.ok, 'a null worker answers');
    return await body(port);
  } finally {
    nginx.kill('SIGTERM');
    if (fs.existsSync(`${dir}/pids`)) signal(fs.readFileSync(`${dir}/pids`, 'utf8').trim().split('\n').map(Number), 'SIGTERM');
    await ended;
    fs.rmSync(dir, { recursive: true, force: true });
  }
}

/** Resolves to the requests per second of the null workers. @param {{seconds: number}} context */
export function ceiling({ seconds }) {
  return onNullWorkers(async (port) => {
    /** @param {string} what @param {string} step @param {object} options */
    const ask = async (what, step, options) => {
      const load = await middle(() => generate(asArguments({ port, scenario: step, seconds, ...options })), (r) => r[step].ops_per_s);
      if (load.loadgen.errors > 0) throw new Error(`${what}: ${load.loadgen.errors} requests failed`);
      line('Ceiling', ['what answers', 'requests/s'], [what, Math.round(load[step].ops_per_s)]);
      return load[step].ops_per_s;
    };
    await ask('nginx itself', 'get', { target: '/constant' });
    const rate = await ask('a FastCGI worker that does nothing, to a GET', 'get', { target: '/null' });
    await ask('the same, to a push of one message', 'push', {});
    return rate;
  });
}
