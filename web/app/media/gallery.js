// The section of the info panel that lists a chat's photos, videos and other files, newest first.
import { addStyles } from '../elements/styles.js';
import { formatSize, formatTimestamp } from '../../client/view/format.js';
import { icon } from '../icons.js';
import { html, nothing, repeat } from '../lit.js';
import { openChat } from '../open.js';
import { showError } from '../text.js';
import { t } from '../../client/view/texts.js';
import { isPicture, isViewable, picture, save, view } from './attachments.js';
import { FileHistory } from './file_history.js';
import { voiceOf } from '../../client/view/media/metadata.js';
import { isOwn, withThumbnails } from '../../client/view/media/attachments.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('./attachments.js').Pair & {message: import('../../client/index.js').Message}} Item */
/** @typedef {'photos' | 'files'} Tab */

const STYLES = `
  .gallery .tabs { display: flex; margin: -.5rem 0 .6rem; }
  .gallery .tabs button { flex: 1; border-radius: 0; border-bottom: 2px solid var(--line); background: none; color: var(--soft); font-size: .9rem; }
  .gallery .tabs [aria-pressed=true] { border-color: var(--strong); color: var(--strong); font-weight: 600; }
  .gallery ul { list-style: none; margin: 0; padding: 0; }
  .gallery .state { margin: 0; text-align: center; white-space: normal; }
  .gallery .name { display: block; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; font-size: .9rem; }
  .gallery .photos { display: grid; grid-template-columns: repeat(3, minmax(0, 1fr)); gap: 3px; }
  .gallery .photos button { position: relative; display: block; width: 100%; aspect-ratio: 1; padding: .4rem; border-radius: 6px; background: var(--shade); color: var(--soft); }
  .gallery .picture { position: absolute; inset: 0; width: 100%; height: 100%; object-fit: cover; border-radius: inherit; }
  .gallery .mark-video { position: relative; z-index: 1; display: inline-flex; padding: .5rem; border-radius: 50%; background: #0009; color: #fff; }
  .gallery .files li { display: flex; }
  .shared-file { flex: 1; min-width: 0; display: grid; grid-template-columns: auto minmax(0, 1fr); gap: 0 .7rem; align-items: center; padding: .4rem; background: none; color: inherit; text-align: start; }
  .shared-file .icon { grid-row: span 2; font-size: 1.3rem; color: var(--strong); }`;

const FIRST = 6; // items shown at first
const MORE = 30;

class Gallery {
  /** @type {FileHistory | undefined} */
  history;
  /** @type {Tab} */
  tab = 'photos';
  count = FIRST;
  #model;

  /** @param {Model} model */
  constructor(model) {
    this.#model = model;
    model.listen('message', (message) => this.history?.update(message));
    model.listen('changed', (message) => this.history?.update(message));
    model.listen('connection', ({ live }) => void (live && this.history?.hasFailed && this.show(this.tab, this.count)));
    model.listen('reset', () => this.#forget());
    model.listen('gap', ({ chat }) => void (chat === this.history?.chat && this.#forget()));
    model.onChange(() => model.openId !== this.history?.chat && this.#forget());
  }

  #forget() {
    this.history = undefined;
  }

  /** @returns {Item[]} */
  get items() {
    return (this.history?.lines ?? [])
      .filter((message) => !this.#model.isCollapsed(message))
      .flatMap((message) => withThumbnails(message.attachments ?? []).map((pair) => ({ ...pair, message })))
      .filter(({ file }) => isViewable(this.#model, file) === (this.tab === 'photos'))
      .reverse();
  }

  /** @param {string} chat */
  open(chat) {
    if (this.history?.chat === chat) return this.history;
    this.history = new FileHistory(this.#model.client, chat);
    this.show('photos', FIRST);
    return this.history;
  }

  /** @param {Tab} tab @param {number} count */
  async show(tab, count) {
    const { history } = this;
    Object.assign(this, { tab, count });
    this.#model.changed();
    await history?.load(() => history !== this.history || this.items.length >= this.count);
    this.#model.changed();
  }
}

/** @param {Model} model @param {Item} item @param {FileHistory} history */
function tile(model, { file, small, message }, history) {
  const shown = isPicture(model, file) ? (small ?? file) : small && isPicture(model, small) && small;
  const mark = shown ? html`<span class="mark-video">${icon('play')}</span>` : icon('play');
  const label = shown
    ? picture(model, file, shown, message)
    : html`<span class="name" dir="auto">${file.name || t.file}</span>`;
  const inside = html`${isPicture(model, file) ? nothing : mark}${label}`;
  return html`<li><button type="button" title=${formatTimestamp(message.tsMs ?? 0)} @click=${() => view(model, file, message, history)}>${inside}</button></li>`;
}

/** @param {Model} model @param {Item} item */
function row(model, { file, message }) {
  const isVoice = Boolean(voiceOf(message));
  const name = isVoice ? t.voiceMessage : file.name || t.file;
  const download = () => save(model, file, message).catch((error) => showError(model, error));
  return html`<li><button class="shared-file" type="button" @click=${() => openChat(model, message.chat, message.seq)}>${isVoice ? icon('mic') : icon('file')}
    <span class="name" dir="auto">${name}</span><span class="size">${file.size ? html`<bdi>${formatSize(file.size)}</bdi> · ` : nothing}<bdi>${formatTimestamp(message.tsMs ?? 0)}</bdi></span></button>
    <button class="quiet" type="button" aria-label="${t.save} ${name}" ?hidden=${!isOwn(file.ref)} @click=${download}>${icon('download')}</button></li>`;
}

/** @param {FileHistory} history @param {boolean} isEmpty */
function status({ isLoading, hasFailed, atStart }, isEmpty) {
  if (isLoading) return t.gallery.loading;
  if (hasFailed) return t.gallery.failed;
  if (!isEmpty) return '';
  return atStart ? t.gallery.none : t.gallery.noneRecent;
}

/** @param {Model} model @param {{id: string}} chat */
export function gallerySection(model, { id }) {
  addStyles(STYLES);
  if (!model.has('files')) return nothing;
  const gallery = model.state(Gallery);
  const history = gallery.open(id);
  const { items, tab, count } = gallery;
  const tabButton = (/** @type {Tab} */ name) =>
    html`<button type="button" aria-pressed=${name === tab} @click=${() => gallery.show(name, FIRST)}>${t.gallery[name]}</button>`;
  const list = repeat(
    items.slice(0, count),
    ({ message, file }) => `${message.chat} ${message.seq} ${file.ref}`,
    (item) => (tab === 'photos' ? tile(model, item, history) : row(model, item)),
  );
  return html`<section class="gallery" aria-label=${t.gallery.title}><div class="tabs">${tabButton('photos')}${tabButton('files')}</div>
    <ul class=${tab}>${list}</ul><p class="state" aria-live="polite">${status(history, items.length === 0)}</p>
    <button class="plain wide" type="button" ?hidden=${history.atStart && items.length <= count}
      @click=${() => gallery.show(tab, Math.min(count, items.length) + MORE)}>${t.gallery.more}</button></section>`;
}
