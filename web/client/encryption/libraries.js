// The only module that imports the optional peer dependencies. A page without a bundler replaces it with a bundle.
export * as matrix from '@matrix-org/matrix-sdk-crypto-wasm';
export { base64url, CompactEncrypt, compactDecrypt } from 'jose';
