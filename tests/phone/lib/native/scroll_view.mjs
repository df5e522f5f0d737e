// ScrollView, after ReactScrollView and MaintainVisibleScrollPositionHelper. Animated scrolling arrives at once.
import { View } from '../view.mjs';

class ScrollView extends View {
  axis = 'y';
  extent = 'height';
  // What was last mounted. Commands act on that, even if React has committed more since.
  #viewport = { width: 0, height: 0 };
  #contentSize = { width: 0, height: 0 };
  #anchors = [];
  #pendingOffset;
  #offsetProp;

  commands = {
    scrollTo: (x, y, isAnimated) => this.#scrollByCommand({ x, y }[this.axis], isAnimated),
    scrollToEnd: (isAnimated) => this.#scrollByCommand(this.maxOffset, isAnimated),
    flashScrollIndicators() {},
  };

  get content() {
    return this.children[0];
  }

  get clipsChildren() {
    return true;
  }

  get maxOffset() {
    return Math.max(0, this.#contentSize[this.extent] - this.#viewport[this.extent]);
  }

  get isAtEnd() {
    return this.offset[this.axis] >= this.maxOffset;
  }

  mounted() {
    super.mounted();
    const { axis, extent } = this;
    const before = this.offset[axis];
    const anchor = this.#anchors.find(({ frame }) => frame[axis] + frame[extent] > before) ?? this.#anchors.at(-1);
    this.#viewport = { width: this.frame.width, height: this.frame.height };
    this.#contentSize = { width: this.content.frame.width, height: this.content.frame.height };

    const { contentOffset, maintainVisibleContentPosition: config } = this.props;
    if (contentOffset?.[axis] !== this.#offsetProp) this.#pendingOffset = contentOffset?.[axis] ?? 0;
    this.#offsetProp = contentOffset?.[axis];
    this.scrollTo(this.#pendingOffset ?? before);

    const shift = config && anchor?.view.yoga ? anchor.view.frame[axis] - anchor.frame[axis] : 0;
    if (shift !== 0) {
      const threshold = config.autoscrollToTopThreshold ?? -1;
      this.scrollTo(this.offset[axis] <= threshold ? 0 : this.offset[axis] + shift);
    }
    const children = config ? this.content.children.filter(({ props }) => props.display !== 'none') : [];
    this.#anchors = children.slice(config?.minIndexForVisible).map((view) => ({ view, frame: view.frame }));
  }

  /** Scrolls as far as the content allows. If the content has no size yet, the offset applies once it has. */
  scrollTo(wanted) {
    const isReady = this.#contentSize.width > 0 && this.#contentSize.height > 0;
    this.#pendingOffset = isReady || wanted === 0 ? undefined : wanted;
    const offset = Math.max(0, Math.min(Math.round(wanted), this.maxOffset));
    if (offset === this.offset[this.axis]) return;
    this.offset = { ...this.offset, [this.axis]: offset };
    this.emitScroll('topScroll');
  }

  emitScroll(name) {
    this.emit(name, {
      contentOffset: this.offset,
      contentSize: this.#contentSize,
      layoutMeasurement: this.#viewport,
      contentInset: { top: 0, right: 0, bottom: 0, left: 0 },
      velocity: { x: 0, y: 0 },
      responderIgnoreScroll: true,
    });
  }

  #scrollByCommand(offset, isAnimated) {
    this.scrollTo(offset);
    if (isAnimated && this.props.sendMomentumEvents) this.emitScroll('topMomentumScrollEnd');
  }
}

class HorizontalScrollView extends ScrollView {
  axis = 'x';
  extent = 'width';
}

// It wraps a ScrollView that has a RefreshControl. To pull it, a test emits `topRefresh`.
class RefreshLayout extends View {
  commands = { setNativeRefreshing() {} };
}

export default function scrollView(phone) {
  /** Returns the scroll view that the query names, or the one in or around that view. By default it is the largest. */
  function scroller(query) {
    const all = phone.findAll({ where: (view) => view instanceof ScrollView });
    if (!query) return all.sort((a, b) => b.frame.height - a.frame.height)[0];
    const named = phone.find(query);
    return all.find((view) => named?.contains(view)) ?? all.findLast((view) => view.contains(named));
  }

  /** Drags towards the end, or towards the start if `distance` is negative. It stops at the edge of the content. */
  async function scroll(distance, query) {
    const view = await phone.until('the screen has the scroll view', () => scroller(query));
    if (view.props.scrollEnabled === false) throw new Error(`scrolling is disabled\n${phone.dump()}`);
    const maxStep = view.frame[view.extent] / 2;
    view.emitScroll('topScrollBeginDrag');
    for (let left = Math.abs(distance); left > 0 && view.yoga; left -= maxStep) {
      phone.fabric.mount();
      const before = view.offset[view.axis];
      view.scrollTo(before + Math.sign(distance) * Math.min(left, maxStep));
      if (view.offset[view.axis] === before) break;
      await phone.frame();
    }
    view.emitScroll('topScrollEndDrag');
    await phone.frame();
    phone.check();
  }

  return {
    views: {
      RCTScrollView: ScrollView,
      AndroidHorizontalScrollView: HorizontalScrollView,
      AndroidHorizontalScrollContentView: View,
      AndroidSwipeRefreshLayout: RefreshLayout,
    },
    controls: { scroller, scroll },
  };
}
