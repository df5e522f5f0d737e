#!/usr/bin/env node
// Prints the messages that every group member must receive when an IRC log is replayed, for `parley replay --expect`.
// Each line has five tab-separated fields: index, user ID, display name, kind and hex-encoded body.
//
// This is a deliberately independent implementation of the rules in command/talk/replay/irc.h. It supports only UTF-8
// logs in the Ubuntu format.
//
// usage: irc-list.mjs FILE
import { readFileSync } from 'node:fs';

const file = process.argv[2];
if (!file) {
  console.error('usage: irc-list.mjs FILE');
  process.exit(2);
}
const bytes = readFileSync(file);
new TextDecoder('utf-8', { fatal: true }).decode(bytes); // throws on invalid UTF-8

// Decode as latin1, one character per byte, so that the regular expressions match bytes.
const lines = bytes
  .toString('latin1')
  .replace(/^\xef\xbb\xbf/, '')
  .split(/\r*\n/);
const escape = (nick) => nick.replace(/[^A-Za-z0-9_-]/g, (c) => '.' + c.charCodeAt(0).toString(16).padStart(2, '0'));

const known = new Set(); // the first nick of each user; its escaped form is the user ID
const person = new Map(); // current nick -> first nick of the user who holds it
const who = (nick) => {
  if (!person.has(nick)) {
    known.add(nick);
    person.set(nick, nick);
  }
  return person.get(nick);
};

const out = [];
lines.forEach((line, i) => {
  let m;
  if (/^[ \t]*$/.test(line)) return;
  if ((m = /^=== ([^ ]+) is now known as (.+?) *$/s.exec(line))) {
    const someone = who(m[1]);
    person.delete(m[1]);
    person.set(m[2], someone);
  } else if (line.startsWith('===')) {
    // Skip joins, parts and topic changes.
  } else if ((m = /^\[\d\d:\d\d\] +<([^>]+)>(?: (.*))?$/s.exec(line))) {
    if (m[2]) out.push([who(m[1]), m[1], 'text', m[2]]);
  } else if ((m = /^\[\d\d:\d\d\] +\* ([^ ]+)(?: (.*))?$/s.exec(line))) {
    if (m[2]) out.push([who(m[1]), m[1], 'action', m[2]]);
  } else {
    console.error(`${file}:${i + 1}: unrecognized IRC log line`);
    process.exit(1);
  }
});

const text = (latin1) => Buffer.from(latin1, 'latin1').toString('utf8');
for (const [i, [first, nick, kind, body]] of out.entries()) {
  console.log([i, escape(first), text(nick), kind, Buffer.from(body, 'latin1').toString('hex')].join('\t'));
}
