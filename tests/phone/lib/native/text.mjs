// Text and TextInput. There are no fonts: each character is half as wide as its font size.
import { View } from '../view.mjs';

const DEFAULT_FONT = { fontSize: 14, allowFontScaling: true };
const FONT_PROPS = ['fontSize', 'lineHeight', 'allowFontScaling', 'maxFontSizeMultiplier'];

function inherit(font, props) {
  return {
    ...font,
    ...Object.fromEntries(FONT_PROPS.flatMap((name) => (props[name] == null ? [] : [[name, props[name]]]))),
  };
}

/** Returns the pieces of text in a view, each with its font. */
function runsOf(view, inherited) {
  const font = inherit(inherited, view.props);
  if (view.type === 'RCTRawText') return [{ text: view.props.text, font }];
  return view.children.flatMap((child) => runsOf(child, font));
}

const textOf = (view) => (view.type === 'RCTRawText' ? view.props.text : view.children.map(textOf).join(''));

function metricsOf({ fontSize, lineHeight, allowFontScaling, maxFontSizeMultiplier }, fontScale) {
  const scale = allowFontScaling
    ? Math.min(fontScale, maxFontSizeMultiplier >= 1 ? maxFontSizeMultiplier : Infinity)
    : 1;
  return { advance: (fontSize * scale) / 2, height: Math.ceil((lineHeight ?? fontSize * 1.2) * scale) };
}

/** Wraps at spaces, and within a word that is wider than a line. Returns the size of each line. */
function wrap(runs, maxWidth, fontScale) {
  const lines = [{ width: 0, height: 0 }];
  const newLine = (height) => lines.push({ width: 0, height });
  for (const { text, font } of runs) {
    const { advance, height } = metricsOf(font, fontScale);
    const isFull = (width) => lines.at(-1).width > 0 && lines.at(-1).width + width > maxWidth;
    for (const word of text.match(/\n|[^\S\n]+|\S+/g) ?? ['']) {
      const characters = word === '\n' ? [] : [...word];
      const isSpace = word.trim() === '';
      if (!isSpace && isFull(characters.length * advance)) newLine(height);
      lines.at(-1).height = Math.max(lines.at(-1).height, height);
      for (const _ of characters) {
        if (!isSpace && isFull(advance)) newLine(height);
        if (!isFull(advance)) lines.at(-1).width += advance;
      }
      if (word === '\n') newLine(height);
    }
  }
  return lines;
}

const sizeOf = (lines) => ({
  width: Math.ceil(lines.reduce((most, { width }) => Math.max(most, width), 0)),
  height: lines.reduce((sum, { height }) => sum + height, 0),
});

class Paragraph extends View {
  get runs() {
    return runsOf(this, DEFAULT_FONT);
  }

  get ownText() {
    return textOf(this);
  }

  get maxLines() {
    return this.props.numberOfLines || Infinity;
  }

  /** True if the text needs more room than it has, including when `numberOfLines` shortens it. */
  get isTruncated() {
    const inset = (edge) => this.yoga.getComputedPadding(edge) + this.yoga.getComputedBorder(edge);
    const [left, top, right, bottom] = [0, 1, 2, 3].map(inset);
    const lines = wrap(this.runs, this.frame.width - left - right, this.phone.options.fontScale);
    return lines.length > this.maxLines || sizeOf(lines).height > this.frame.height - top - bottom;
  }

  measure(maxWidth) {
    return sizeOf(wrap(this.runs, maxWidth, this.phone.options.fontScale).slice(0, this.maxLines));
  }
}

// A Text inside a Text. It has the box of its paragraph.
class Span extends View {
  get ownText() {
    return textOf(this);
  }

  get box() {
    return this.parent.box;
  }
}

// ReactEditText. It owns its text, and ignores a value from JavaScript that was set before the latest change.
class TextInput extends Paragraph {
  selection = { start: 0, end: 0 };
  #value = '';
  #eventCount = 0;
  #isNew = true;
  #contentHeight;

  commands = {
    focus: () => this.focus(),
    blur: () => {
      if (this.isFocused) this.phone.hideKeyboard();
      this.blur();
    },
    setTextAndSelection: (eventCount, text, start, end) => {
      if (eventCount < this.#eventCount) return;
      if (text != null) this.#replace(text);
      if (start >= 0) this.select(start, end < 0 ? start : end);
      this.invalidate();
    },
  };

  get ownText() {
    return this.#value;
  }

  get runs() {
    return [{ text: this.#value || this.props.placeholder || '', font: inherit(DEFAULT_FONT, this.props) }];
  }

  get maxLines() {
    return this.props.multiline ? super.maxLines : 1;
  }

  get isFocused() {
    return this.phone.focusedInput === this;
  }

  committed(previous) {
    const { text, mostRecentEventCount = 0 } = this.props;
    if (mostRecentEventCount < this.#eventCount) return;
    if (this.children.length > 0) this.#replace(textOf(this));
    else if (text !== previous.text) this.#replace(text ?? '');
  }

  mounted() {
    super.mounted();
    if (this.#isNew && this.props.autoFocus) this.focus();
    this.#isNew = false;
    const contentSize = sizeOf(wrap(this.runs, this.frame.width, this.phone.options.fontScale));
    if (contentSize.height !== this.#contentHeight) this.emit('topContentSizeChange', { contentSize });
    this.#contentHeight = contentSize.height;
  }

  unmounted() {
    if (!this.isFocused) return;
    this.phone.focusedInput = undefined;
    this.phone.engine.post(() => this.phone.hideKeyboard());
  }

  tapped() {
    this.focus();
  }

  focus() {
    if (this.isFocused || this.props.editable === false) return;
    this.phone.focusedInput?.blur();
    this.phone.focusedInput = this;
    this.emit('topFocus');
  }

  blur() {
    if (!this.isFocused) return;
    this.phone.focusedInput = undefined;
    this.emit('topBlur');
    this.emit('topEndEditing', { text: this.#value });
  }

  /** Moves the cursor, or selects a range. */
  select(from, to = from) {
    const [start, end] = [from, to].map((index) => Math.max(0, Math.min(index, this.#value.length)));
    if (start === this.selection.start && end === this.selection.end) return;
    this.selection = { start, end };
    if (this.isFocused) this.emit('topSelectionChange', { selection: this.selection });
  }

  /** Replaces a range as the user does. */
  edit(start, end, typed) {
    const room = (this.props.maxLength ?? Infinity) - this.#value.length + end - start;
    const inserted = typed.slice(0, Math.max(0, room));
    const cursor = start + inserted.length;
    this.#value = this.#value.slice(0, start) + inserted + this.#value.slice(end);
    const selection = { start: cursor, end: cursor };
    this.emit('topChange', { text: this.#value, eventCount: ++this.#eventCount, selection });
    this.select(cursor);
    this.invalidate();
  }

  // The cursor keeps its distance from the end, as in ReactTextInputManager.updateExtraData().
  #replace(text) {
    const fromEnd = this.#value.length - this.selection.end;
    if (text === this.#value) return;
    this.#value = text;
    this.select(text.length - fromEnd);
  }
}

// An ActivityIndicator or a Switch, which has a size of its own.
class Control extends View {
  measure() {
    return { width: 48, height: 28 };
  }
}

class Switch extends Control {
  commands = { setNativeValue() {} };

  tapped() {
    if (this.props.enabled !== false) this.emit('topChange', { value: !this.props.on });
  }
}

export default function text(phone) {
  async function withInput(query, action) {
    const findInput = () => phone.findAll(query).find((view) => view instanceof TextInput);
    const input = await phone.until(`the screen has the input ${query?.label ?? query}`, findInput);
    if (input.props.editable === false) throw new Error(`the input is not editable\n${phone.dump()}`);
    input.focus();
    action(input);
    await phone.frame();
    phone.check();
  }

  return {
    views: {
      RCTText: Paragraph,
      RCTSelectableText: Paragraph,
      RCTVirtualText: Span,
      RCTRawText: View,
      AndroidTextInput: TextInput,
      AndroidProgressBar: Control,
      AndroidSwitch: Switch,
    },
    controls: {
      focusedInput: undefined,
      /** Inserts text at the cursor, as one change. */
      type: (query, typed) =>
        withInput(query, (input) => input.edit(input.selection.start, input.selection.end, typed)),
      /** Replaces the whole text. */
      fill: (query, typed) => withInput(query, (input) => input.edit(0, input.text.length, typed)),
      select: (query, start, end) => withInput(query, (input) => input.select(start, end)),
      /** Presses the keyboard's action key. */
      submit: (query) =>
        withInput(query, (input) => {
          const { submitBehavior } = input.props;
          if (submitBehavior === 'newline') input.edit(input.selection.start, input.selection.end, '\n');
          else input.emit('topSubmitEditing', { text: input.text });
          if (submitBehavior === 'blurAndSubmit') input.commands.blur();
        }),
    },
  };
}
