// The controls for audio files and voice messages: a player in the message, a bar while that message is not shown,
// and the bar of a recording. players.js loads this module.
import { formatSize } from '../../client/view/format.js';
import { icon } from '../icons.js';
import { html, live, nothing } from '../lit.js';
import { openChat } from '../open.js';
import { t } from '../../client/view/texts.js';
import { formatClock } from '../../client/view/media/clock.js';
import { BARS, voiceOf } from '../../client/view/media/metadata.js';
import { fileButton, save } from './attachments.js';
import { Playback } from './playback.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('./playback.js').Track} Track */

/** @param {Model} model */
export const audioOf = (model) => model.state(Playback).audio;

/**
 * @param {string} waveform
 * @param {number} played From 0 to 1.
 */
const waveformBars = (waveform, played) =>
  html`<span class="waveform">${[...waveform].map(
    (level, i) => html`<i class=${i < played * waveform.length ? 'played' : ''} .style=${`--level: ${level}`}></i>`,
  )}</span>`;

/** @param {Playback} playback @param {Track} track */
function playButton(playback, track) {
  const isPlaying = playback.isCurrent(track) && !playback.audio.paused;
  return html`<button class="play" type="button" aria-label="${isPlaying ? t.pause : t.play} ${track.title}"
    @click=${() => playback.toggle(track)}>${isPlaying ? icon('pause') : icon('play')}</button>`;
}

/** @param {Playback} playback */
const speedButton = (playback) =>
  html`<button class="quiet speed" type="button" dir="ltr" title=${t.playbackSpeed} @click=${() => playback.nextSpeed()}>${playback.audio.playbackRate}×</button>`;

/**
 * A voice message has a waveform in place of its title. The download button gives way to the speed during playback.
 * @param {Model} model
 * @param {Track['file']} file
 * @param {import('../../client/index.js').Message} at
 */
export function audioPlayer(model, file, at) {
  const voice = voiceOf(at);
  const waveform = voice?.waveform;
  const title = voice ? t.voiceFrom(model.names.labelOf(at.forwarded?.sender ?? at.sender)) : file.name || t.file;
  const track = { chat: at.chat, seq: at.seq, file, title, seconds: voice?.seconds };
  const download = fileButton(model, file, t.save, icon('download'), () => save(model, file, at));
  const playback = model.state(Playback);
  const isCurrent = playback.isCurrent(track);
  const [now, length] = isCurrent ? [playback.audio.currentTime, playback.duration] : [0, track.seconds ?? 0];
  const total = length ? formatClock(Math.max(1, length)) : formatSize(track.file.size ?? 0);
  const seek = (/** @type {Event} */ e) =>
    playback.seek(track, /** @type {HTMLInputElement} */ (e.target).valueAsNumber);
  return html`<div class="player audio">${playButton(playback, track)}<div class="track">
    ${waveform ? nothing : html`<span class="name" dir="auto">${track.title}</span>`}
    <div class="seek" dir="ltr">${waveform ? waveformBars(waveform, now / length) : nothing}<input type="range" step="any" max=${length || 1}
      .value=${live(String(length && now))} ?disabled=${!length} aria-label=${t.playbackPosition} aria-valuetext=${formatClock(now)} @input=${seek}></div>
    <span class="size"><bdi>${isCurrent ? `${formatClock(now)} / ${total}` : total}</bdi></span></div>${isCurrent && !playback.audio.paused ? speedButton(playback) : download}</div>`;
}

/**
 * Returns a value that changes whenever the players of this message must be rendered again.
 * @param {Model} model
 * @param {{chat: string, seq: number}} message
 */
export function playerState(model, message) {
  const playback = model.state(Playback);
  if (!playback.isIn(message)) return '';
  const { paused, currentTime, playbackRate } = playback.audio;
  return [playback.track?.file.ref, paused, currentTime, playbackRate, playback.duration].join();
}

/** @param {Model} model */
export function playingBar(model) {
  const playback = model.state(Playback);
  const { track, audio } = playback;
  if (!track || (track.chat === model.openId && model.find(track.seq))) return nothing;
  return html`<div class="now-playing" role="group" aria-label=${t.nowPlaying}>${playButton(playback, track)}
    <button class="quiet name" type="button" dir="auto" @click=${() => openChat(model, track.chat, track.seq)}>${track.title}</button>
    <span class="size">${formatClock(audio.currentTime)}</span>${speedButton(playback)}
    <button class="quiet" type="button" aria-label=${t.stopPlaying} @click=${() => playback.stop()}>${icon('x')}</button></div>`;
}

/** @param {import('./voice.js').Recorder} recorder @param {import('./recording.js').Recording} recording */
export function recordingBar(recorder, { levels, seconds }) {
  const recent = levels.slice(-BARS).map((level) => Math.round(9 * Math.sqrt(level)));
  const pressed = (/** @type {KeyboardEvent} */ e) => {
    if (e.key !== 'Escape') return;
    e.stopPropagation(); // Escape must not close the panel as well
    recorder.finish('keep');
  };
  return html`<div class="recording" role="group" aria-label=${t.voiceMessage} @keydown=${pressed}>
    <button class="quiet" type="button" title=${t.discard} aria-label=${t.discard} @click=${() => recorder.finish('discard')}>${icon('trash-2')}</button>
    <span role="timer">${formatClock(seconds)}</span>${waveformBars(recent.join('').padStart(BARS, '0'), 1)}
    <button class="send" type="button" aria-label=${t.send} @click=${() => recorder.finish('send')}>${icon('send-horizontal')}</button></div>`;
}
