// Renders a link preview. The card comes entirely from the message, so showing it contacts no other server.
import { html, nothing } from '../lit.js';
import { isLocalImage } from '../../client/view/avatars.js';

/**
 * The card always names the link's real host, because the sender can choose its other texts.
 * @param {import('../view_model.js').Model} model
 * @param {NonNullable<ReturnType<typeof import('../../client/view/media/metadata.js').linkPreviewOf>>} preview
 */
export function drawCard(model, { href, host, title, description, image }) {
  return html`<a class="link-card" href=${href} target="_blank" rel="noopener noreferrer"><span class="texts">
    <span class="host"><bdi>${host}</bdi></span><b dir="auto">${title}</b><span class="summary" dir="auto">${description}</span></span>
    ${isLocalImage(model, image) ? html`<img src=${image} alt="" loading="lazy">` : nothing}</a>`;
}
