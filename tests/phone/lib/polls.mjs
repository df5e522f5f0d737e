// Steps in the form that creates a poll.
import { field, tapSettled } from './app.mjs';
import { button } from './conversations.mjs';

/** Opens the form, and fills it in. */
export async function writePoll(phone, question, options) {
  await tapSettled(phone, button('Create poll'));
  await phone.fill(field('Question'), question);
  for (const [index, text] of options.entries()) {
    if (index >= 2) await phone.tap(button('Add option'));
    await phone.fill(field(`Option ${index + 1}`), text);
  }
}
