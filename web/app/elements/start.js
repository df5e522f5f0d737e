// Starts the listeners and timers behind the views. They all end when the model closes.
import { startAnnouncements } from '../announcements.js';
import { startAvatars } from '../avatars.js';
import { startSubscribers } from '../channels/subscribers.js';
import { startUnread } from '../channels/unread.js';
import { resizeTextarea, startDrafts } from '../composer.js';
import { startConnection } from '../connection.js';
import { startDoubleClicks } from '../double_click.js';
import { startEncryption } from '../encryption/start.js';
import { startFocus } from '../focus.js';
import { observeImages } from '../media/attachments.js';
import { startFiles } from '../media/files.js';
import { startMenus } from '../menus.js';
import { startPopup } from '../popup.js';
import { startPresence } from '../presence.js';
import { startScroll } from '../scroll.js';
import { importModule, OnDemand } from '../text/on_demand.js';
import { startRichText } from '../text/rich_text.js';
import { startSelection } from '../text/streaming.js';
import { onTextsChange } from '../../client/view/texts.js';
import { startThreads } from '../threads/start.js';
import { startActivity } from './activity.js';

/** @type {OnDemand<typeof import('../navigation/swipe.js')>} */
const swipeModule = new OnDemand((query) => importModule(() => import('../navigation/swipe.js'), query));

/** @param {import('../view_model.js').Model} model Its elements and dialogs must be in the page. */
export function startViews(model) {
  const { signal } = model;
  startDoubleClicks(model);
  startFocus(model);
  startScroll(model);
  startSelection(model);
  startRichText(model);
  startConnection(model);
  startPopup(model);
  model.onChange(() => observeImages(model)); // after the elements and the popup have rendered
  startAvatars(model);
  startMenus(model);
  if (navigator.maxTouchPoints) swipeModule.load().then((loaded) => loaded?.startSwipe(model));
  startPresence(model);
  startFiles(model);
  startEncryption(model);
  startDrafts(model);
  startThreads(model);
  startSubscribers(model);
  startUnread(model);
  startAnnouncements(model);
  startActivity(model);
  addEventListener('resize', () => resizeTextarea(model), { signal });
  model.onClose(onTextsChange(() => model.redraw()));
  // While the photo viewer covers the chat, new messages are not marked as read. Re-render on close to mark them.
  model.dom.byId('viewer').addEventListener('close', () => model.changed(), { signal });
}
