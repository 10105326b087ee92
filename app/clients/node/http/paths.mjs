// The paths and query strings of requests.

const UNUSABLE_NAMES = ['', '.', '..']; // A URL drops or resolves these segments.

/**
 * @param {string} route
 * @param {string[]} names each becomes one segment
 */
export function pathOf(route, ...names) {
    if (names.some((name) => UNUSABLE_NAMES.includes(name ?? ''))) {
        throw new RangeError('a queue, an id or a key cannot be empty, "." or ".."');
    }
    return [route, ...names.map(encodeURIComponent)].join('/');
}

/** @param {object} fields those without a value are left out */
export function queryOf(fields) {
    return Object.entries(fields)
        .filter(([, value]) => value != null)
        .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
        .join('&');
}
