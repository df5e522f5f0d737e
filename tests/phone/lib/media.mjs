// Steps with files, voice messages and videos.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tapSettled } from './app.mjs';
import { button, message } from './conversations.mjs';

export const RECORD = button('Record voice');
export const PLAY = button('Play Voice message');
export const LOADED_IMAGE = { type: 'RCTImageView', where: ({ status }) => status === 'loaded' };

/** Shows the user's chat with bob, with all features and a file store. `world` is from setUp(). */
export async function openComplete(t, world, user, { props, ...options } = {}) {
  const { chat, seq } = await world.bob.send({ to: user, body: 'Hello' });
  const client = { threads: true, files: true };
  const phone = await world.phoneOf(t, user, {
    scene: 'complete',
    client,
    props: { params: { chat }, ...props },
    ...options,
  });
  await phone.see(message('Hello'));
  return { phone, chat, seq };
}

/** Puts files into the tray, through this item of the composer's menu. */
export async function attach(phone, item, files) {
  phone.willPick(files);
  await phone.tap(button('Attach files'));
  await phone.tap(button(item));
  await phone.see({ ...button('Send'), where: ({ state }) => !state?.disabled });
}

/** Leaves the recording running, at less than 10 seconds. */
export async function record(phone, seconds, sound) {
  await phone.tap(RECORD);
  await phone.see(button('Discard'));
  phone.speak(seconds, sound);
  await phone.see({ role: 'timer', text: `0:0${seconds}` });
}

/** Taps a voice message's button, and returns its native player. */
export async function play(phone, query = PLAY) {
  await tapSettled(phone, query);
  await phone.see(button('Pause Voice message'));
  return phone.until('it plays', () => phone.audioPlayers.find(({ playing }) => playing));
}

/** Opens a video, and returns its native player. */
export async function watch(phone, name) {
  await tapSettled(phone, button(`Video, ${name}`));
  await phone.see({ type: 'ViewManagerAdapter_ExpoVideo_SurfaceVideoView' });
  return phone.until('it plays', () => phone.videoPlayers.find(({ playing }) => playing));
}

/** Returns the paths in the file store, or in one of its areas. */
export const storedFiles = (phone, area = '') =>
  phone.listFiles().filter((path) => new RegExp(`/parley-store/[^/]+/${area}`).test(path));

/** Returns the paths of the app's files that contain these bytes. */
export const filesWith = (phone, bytes) =>
  phone.listFiles().filter((path) => readFileSync(join(phone.folder, path)).includes(bytes));

/** Waits until the last message of the phone's user has files, and returns it with their `contents`. */
export async function receiveFiles(phone, recipient, count = 1) {
  const { user } = phone.options;
  const last = await phone.until('the files arrive', () => {
    const found = recipient.directWith(user)?.last;
    return found?.sender === user && found.attachments?.length === count && found;
  });
  const read = async ({ ref }) => Buffer.from(await (await recipient.file(last.chat, last.seq, ref)).arrayBuffer());
  return { ...last, contents: await Promise.all(last.attachments.map(read)) };
}

/** Sends one file from a client in Node, and returns the argument of localFile(). */
export async function sendFile(sender, to, bytes, { metadata, ...description }) {
  const attachment = await sender.upload({ to }, bytes, description);
  const { chat, seq } = await sender.send({ to, attachments: [attachment], metadata });
  return { chat, seq, attachment };
}
