// The models of the SDKs' releases. New fields are appended, so a count identifies a released constructor.
import { readFileSync } from 'node:fs';

/** @type {Record<string, Record<string, number>>} For each release, the number of fields that each model had. */
const RELEASED = JSON.parse(readFileSync(new URL('released.json', import.meta.url), 'utf8'));

/** The distinct numbers of fields that a model has had in releases. @param {string} name */
export const releasedCounts = (name) => [...new Set(Object.values(RELEASED).flatMap((counts) => counts[name] ?? []))];
