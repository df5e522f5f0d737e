// Shows a conversation to an agent who is not a member, and therefore cannot open it in a <parley-chat>.

/** @typedef {Awaited<ReturnType<import('../tickets.mjs').Tickets['transcript']>>} Transcript */
/** @typedef {(seq: number, ref: string) => string} UrlOf */

const clock = new Intl.DateTimeFormat([], { month: 'short', day: 'numeric', hour: 'numeric', minute: 'numeric' });

/** Visitors write the texts, so they are never parsed as HTML. @param {string} tag @param {(Node | string)[]} children */
function create(tag, properties = {}, ...children) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children);
  return node;
}

/** @param {Transcript['lines'][number]} line @param {UrlOf} urlOf */
function row({ seq, author, body, tsMs, photos }, urlOf) {
  if (!author) return create('li', { value: seq, className: 'announcement' }, body);
  const links = photos.map(({ ref, name }) => {
    const href = urlOf(seq, ref);
    return create('a', { href, target: '_blank' }, create('img', { src: href, alt: name || 'Photo', loading: 'lazy' }));
  });
  const heading = create('small', {}, `${author} · ${clock.format(tsMs)}`);
  return create('li', { value: seq }, heading, create('p', { dir: 'auto' }, body), ...links);
}

/**
 * Keeps the rows that are already shown, and with them the agent's selection.
 * @param {Pick<Transcript, 'lines'> & Partial<Transcript>} transcript
 * @param {UrlOf} [urlOf]
 */
export function showTranscript({ lines, hasMore }, urlOf = () => '') {
  const list = /** @type {HTMLOListElement} */ (document.getElementById('transcript'));
  const shown = new Map([...list.querySelectorAll('li')].map((item) => [item.value, item]));
  for (const line of lines) if (!shown.delete(line.seq)) list.append(row(line, urlOf));
  for (const item of shown.values()) item.remove();
  document.getElementById('earlier')?.toggleAttribute('hidden', !hasMore);
}
