// Python environments with pinned packages, cached under build/clients.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';

// Packages are installed without bytecode, so each module is compiled at its first import and then kept.
process.env.PYTHONPYCACHEPREFIX = path.join(checkout, 'build/clients/pycache');
delete process.env.PYTHONDONTWRITEBYTECODE;

const INSTALL = `
    [ -e "$1/installed" ] && exit
    python3 -m venv --clear "$1"
    "$1/bin/python" -m pip install --quiet --no-compile -r "$2"
    touch "$1/installed"`;

/* Installs tests/clients/requirements/<name>.txt for the python3 on the PATH. Resolves to the path of the environment's python. */
export async function pythonWith(name) {
    const requirements = path.join(checkout, 'tests/clients/requirements', `${name}.txt`);
    const version = await run('python3', ['--version'], { cwd: checkout });
    const digest = createHash('sha256').update(version).update(fs.readFileSync(requirements)).digest('hex').slice(0, 12);
    const venv = path.join(checkout, 'build/clients', `${name}-${digest}`);
    fs.mkdirSync(path.dirname(venv), { recursive: true });
    // Test files run in parallel, and two may need the same environment.
    await run('flock', [`${venv}.lock`, 'sh', '-ec', INSTALL, 'sh', venv, requirements], { cwd: checkout });
    return path.join(venv, 'bin/python');
}
