// The worker that thread.js starts in a browser.
import { connect, remote } from './calls.js';
import { Attachments } from './device/attachments.js';
import { Device } from './device/device.js';

const targets = { attachments: new Attachments() };
const { call } = connect(/** @type {any} */ (globalThis), targets);
Object.assign(targets, { device: new Device(remote(call, 'host')) });
