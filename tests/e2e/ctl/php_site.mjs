// A PHP script in PHP-FPM behind an nginx of its own.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { freePort } from '../../lib/instance.mjs';
import { until } from '../../lib/wait.mjs';

const PATH = `${process.env.PATH}:/usr/sbin`;

/* Debian puts the version into the program's name. */
const findFpm = () => PATH.split(':').filter(fs.existsSync).flatMap((folder) => fs.readdirSync(folder)).find((name) => /^php-fpm[\d.]*$/.test(name)) ?? 'php-fpm';

/* Serves `dir`/index.php, with these variables in its environment, and resolves to its URL. */
export async function startPhpSite(t, dir, variables) {
    const port = await freePort(), url = `http://127.0.0.1:${port}`;
    fs.chmodSync(dir, 0o755);
    fs.writeFileSync(`${dir}/fpm.conf`, [
        '[global]', `error_log = ${dir}/fpm.log`, '[jobs]', `listen = ${dir}/fpm.sock`, 'listen.mode = 0666', 'pm = static', 'pm.max_children = 2',
        'php_admin_flag[display_errors] = on', ...Object.entries(variables).map(([name, value]) => `env[${name}] = "${value}"`)].join('\n'));
    fs.writeFileSync(`${dir}/nginx.conf`, `daemon off; master_process off; pid ${dir}/nginx.pid; events {}
        http {
            access_log off;
            ${['client_body', 'fastcgi', 'proxy', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${dir}/${kind};`).join(' ')}
            server {
                listen 127.0.0.1:${port};
                location / {
                    include /etc/nginx/fastcgi_params;
                    fastcgi_param SCRIPT_FILENAME ${dir}/index.php;
                    fastcgi_pass unix:${dir}/fpm.sock;
                }
            }
        }`);
    for (const [program, ...args] of [[findFpm(), '-n', '--nodaemonize', '--allow-to-run-as-root', '-y', `${dir}/fpm.conf`],
        ['nginx', '-e', `${dir}/nginx.log`, '-c', `${dir}/nginx.conf`]]) {
        const child = spawn(program, args, { env: { PATH }, stdio: ['ignore', 'ignore', 'inherit'] });
        await once(child, 'spawn');
        t.after(() => child.kill() && once(child, 'exit'));
    }
    await until(() => fetch(url).then((answer) => answer.status !== 502, () => false), 'PHP-FPM answers through nginx');
    return url;
}
