// Starts parley with a temporary data directory, and the shop's web server.
// usage: node start.mjs [PORT [CHAT_PORT]]    PARLEY selects the server binary.
import { startParley } from '../lib/parley.mjs';
import { startShop } from './server.mjs';

const settings = startParley({
  config: new URL('cluster.conf', import.meta.url),
  rights: 'read,send,manage,users,admin',
  ports: process.argv.slice(2),
});
await startShop(settings);
console.log(`The support desk is running.
  shop    ${settings.url}/
  agents  ${settings.url}/desk.html?agent=amy
          ${settings.url}/desk.html?agent=ben`);
