// The two forms of Django's tasks framework. Each is a few packages on top of the environment of Django 5.2.
import { checkout, run } from '../lib/instance.mjs';
import { pythonWith } from './venv.mjs';

/** @typedef {{python: string, packages: string}} Django `packages` is a PYTHONPATH. */

const INSTALL = `
    cmp -s "$2" "$1/installed" && exit
    rm -rf "$1"
    "$0" -m pip install --quiet --no-compile --no-deps --ignore-requires-python --target "$1" -r "$2"
    cp "$2" "$1/installed"`;

/** @param {string} name of a file in requirements/
 * @returns {Promise<Django>} */
async function withPackages(name) {
    const python = await pythonWith('django');
    const packages = `${checkout}/build/clients/${name}`;
    const requirements = `${checkout}/tests/clients/requirements/${name}.txt`;
    await run('flock', [`${packages}.lock`, 'sh', '-ec', INSTALL, python, packages, requirements]);
    return { python, packages };
}

/** Django 5.2 with the backport. */
export const django5 = () => withPackages('django-tasks');

export const django6 = () => withPackages('django-6');
