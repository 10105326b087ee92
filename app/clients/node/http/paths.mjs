// The paths and query strings of requests.

/** @type {(route: string, ...names: string[]) => string} */
export function pathOf(route, ...names) {
    if (names.some((name) => ['', '.', '..'].includes(name ?? '')))
        throw new RangeError('a queue, an id or a key cannot be empty, "." or ".."');
    return [route, ...names.map(encodeURIComponent)].join('/');
}

/** @type {(fields: object) => string} */
export const queryOf = (fields) =>
    Object.entries(fields)
        .filter(([, value]) => value != null)
        .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
        .join('&');
