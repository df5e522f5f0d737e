// The methods of a ref to a view (NativeDOM.cpp), which Fabric's manager partly shares.
import { View } from '../view.mjs';

const POSITIONS = { disconnected: 1, preceding: 2, following: 4, contains: 8, containedBy: 16 };

const pathOf = (view) => (view.parent ? [...pathOf(view.parent), view.parent.children.indexOf(view)] : []);

export default function dom(phone) {
  const { fabric, engine } = phone;
  let rootHandle;
  // A reference is a shadow node or the root's tag. An unmounted view has no layout.
  const viewOf = (node) => (typeof node === 'number' ? fabric.root : node.view.yoga && node.view);
  const handleOf = (view) => (view === fabric.root ? rootHandle : view?.handle);
  const boxOf = (node) => viewOf(node)?.box ?? { x: 0, y: 0, width: 0, height: 0 };

  const shared = {
    measure(node, done) {
      const { x, y, width, height } = boxOf(node);
      const frame = viewOf(node)?.frame ?? { x, y };
      done(frame.x, frame.y, width, height, x, y);
    },
    measureInWindow: (node, done) => done(...Object.values(boxOf(node))),
    measureLayout(node, ancestorNode, fail, done) {
      const [view, ancestor] = [viewOf(node), viewOf(ancestorNode)];
      if (!view || !ancestor?.contains(view)) return fail();
      // Unlike the other methods, this one ignores scrolling.
      let [x, y] = [0, 0];
      for (let at = view; at !== ancestor; at = at.parent) [x, y] = [x + at.frame.x, y + at.frame.y];
      return done(x, y, view.frame.width, view.frame.height);
    },
    getBoundingClientRect: (node) => Object.values(boxOf(node)),
    compareDocumentPosition(node, otherNode) {
      const [view, other] = [viewOf(node), viewOf(otherNode)];
      if (!view || !other) return POSITIONS.disconnected;
      if (view === other) return 0;
      if (view.contains(other)) return POSITIONS.containedBy | POSITIONS.following;
      if (other.contains(view)) return POSITIONS.contains | POSITIONS.preceding;
      const [path, otherPath] = [pathOf(view), pathOf(other)];
      const fork = path.findIndex((index, depth) => index !== otherPath[depth]);
      return path[fork] < otherPath[fork] ? POSITIONS.following : POSITIONS.preceding;
    },
    setNativeProps({ view }, props) {
      const previous = view.props;
      view.props = { ...previous, ...props };
      view.committed(previous);
      view.invalidate();
    },
  };
  engine.global.nativeFabricUIManager = { ...fabric.manager, ...shared };

  const sizeOf = (view) => [view?.frame.width ?? 0, view?.frame.height ?? 0];
  return {
    modules: {
      NativeDOMCxx: {
        ...shared,
        linkRootNode(tag, handle) {
          rootHandle = handle;
          return { view: fabric.root, tag };
        },
        isConnected: (node) => Boolean(viewOf(node)),
        getParentNode: (node) => handleOf(viewOf(node)?.parent),
        getChildNodes: (node) => viewOf(node)?.children.map(handleOf) ?? [],
        getTagName: ({ view }) => `RN:${view.type.replace(/^RCT/, '')}`,
        getTextContent: ({ view }) => view.text,
        getInnerSize: (node) => sizeOf(viewOf(node)),
        getScrollSize: (node) => sizeOf(viewOf(node)?.content ?? viewOf(node)),
        getScrollPosition: ({ view }) => [view.offset.x, view.offset.y],
        getOffset: ({ view }) => [handleOf(view.parent), view.frame.y, view.frame.x],
      },
    },
    views: { RCTView: View },
  };
}
