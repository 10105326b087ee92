// Tokens from an independent implementation, the npm package jose.
import { SignJWT } from 'jose';

export const SECRET = 'a-secret-for-tests-'.repeat(4);

export function sign(claims, header = { alg: 'HS256' }, key = Buffer.from(SECRET), options = {}) {
    return new SignJWT(claims).setProtectedHeader(header).sign(key, options);
}

/* Request options that send the token. */
export function bearer(token) {
    return { headers: { Authorization: `Bearer ${token}` } };
}
