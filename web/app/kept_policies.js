// Keeps the tenant's last known policies across a reload during an outage.
import { model } from './model.js';
import { browserStorage, tryToStore } from './storage.js';

export function startKeptPolicies() {
  const key = `policies ${model.owner}`;
  model.policies = JSON.parse(browserStorage.getItem(key) ?? '{}');
  model.listen('connection', ({ server, erased }) => {
    if (erased) browserStorage.removeItem(key);
    else if (server) tryToStore(key, server.policies ?? {});
  });
}
