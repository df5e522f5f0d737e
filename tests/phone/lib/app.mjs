// Steps in the reference app.
import { button, INPUT, message } from './conversations.mjs';
import { startPhone } from './phone.mjs';

export const field = (label) => ({ ...INPUT, label });
export const ADDRESS = field('Server address or login link');
export const CHAT_LIST = { role: 'heading', text: 'Chats' };

export async function enterAddress(phone, address) {
  await phone.fill(ADDRESS, address);
  await phone.submit(ADDRESS);
}

export async function logIn(phone, server, token) {
  await enterAddress(phone, `${server.url}/#token=${token}`);
  await phone.see(CHAT_LIST);
}

export async function logOut(phone, label = 'Log out') {
  await phone.tap(button('Log out'));
  await phone.see('Log out this device?');
  await phone.tap(button(label));
  await phone.see(ADDRESS);
}

/** Starts the app, and logs in with a link. */
export async function startApp(t, server, user, options) {
  const phone = await startPhone(t, { app: true, ...options });
  await logIn(phone, server, server.token(user, { name: user }));
  return phone;
}

/** Taps a view once it no longer moves. */
export async function tapSettled(phone, query) {
  await phone.see(query);
  await phone.settle();
  await phone.tap(query);
}

export async function say(phone, text) {
  await phone.type(INPUT, text);
  await phone.tap(button('Send'));
  await phone.see(message(text));
}
