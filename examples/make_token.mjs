// Prints a JWT for USER that expires in one hour.
// usage: node examples/make_token.mjs KEY_FILE USER [NAME]
import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';

const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

export function makeToken(key, user, name) {
  const iat = Date.now() / 1000; // without it, a revoked user can never log in again
  const exp = Math.floor(iat) + 3600;
  const signed = `${encode({ alg: 'HS256', typ: 'JWT' })}.${encode({ sub: user, iat, exp, name })}`;
  return `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`;
}

const [keyFile, user, name] = process.argv.slice(2);
console.log(makeToken(readFileSync(keyFile, 'utf8').trim(), user, name));
