// The two JavaScript clients. A test that does not name one uses the plain client, or with CLIENT=offline the other.
import { test } from 'node:test';
import { Engine } from '../../../web/client/engine.js';
import { Client as PlainClient } from '../../../web/client/node.js';
import { createEngine } from '../../../web/client/offline/engine.js';
import { Client as OfflineClient } from '../../../web/client/offline/node.js';

export const PLAIN = { name: 'plain', Client: PlainClient, createEngine: (options) => new Engine(options) };
export const OFFLINE = {
  name: 'offline',
  Client: OfflineClient,
  createEngine: (options) =>
    createEngine({ logouts: { finish: async () => 'done' }, isMessageAwaited: () => false, ...options }),
};
export const CLIENTS = [PLAIN, OFFLINE];
export const SELECTED = process.env.CLIENT === 'offline' ? OFFLINE : PLAIN;

// Declares a test of something that the offline client does differently by design.
export const plainTest = SELECTED === PLAIN ? test : () => {};
