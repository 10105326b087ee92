// Keeps tokens and passwords out of errors, and so out of logs.

const MIN_SECRET_LENGTH = 8; // A shorter token, such as "x", also occurs in an answer's own words.

/**
 * fetch would refuse a bad token with an error that quotes it.
 * @param {unknown} given
 * @returns {string} empty if there is no token
 */
export function cleanToken(given) {
    const token = String(given || '').trim();
    if (/[^\t -~\x80-\xff]/.test(token)) {
        throw new TypeError('the token has a character that a header cannot hold');
    }
    return token;
}

/**
 * A proxy's error page may repeat the request's headers.
 * @param {string} text
 * @param {string} token
 */
export function withoutToken(text, token) {
    return token.length < MIN_SECRET_LENGTH ? text : text.replaceAll(token, '[token]');
}

/**
 * fetch quotes a URL that it refuses, also in the error's stack and cause.
 * @param {any} error
 * @param {string} url
 * @returns {unknown}
 */
export function withoutPassword(error, url) {
    const credentials = /\/\/.*@/s.exec(url)?.[0];
    const isQuoted = credentials && error?.message?.includes(credentials);
    if (!isQuoted) return error;
    return new TypeError(error.message.replaceAll(credentials, '//[credentials]@'));
}
