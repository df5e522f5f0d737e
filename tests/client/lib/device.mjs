// A simulated device: an engine that runs in a World and can crash.
import { SELECTED } from './clients.mjs';
import { SlowRows } from './world.mjs';

export class Device {
  constructor(world, server, user, name, kind = SELECTED) {
    Object.assign(this, { world, server, user, name, kind, rows: new SlowRows(world) });
  }

  hear() {} // subclasses and tests override this to receive (event, detail)

  async start() {
    const { world, user } = this;
    let engine = null;
    // Events from a crashed engine are dropped.
    const emit = (event, detail) => (this.engine === engine ? this.hear(event, detail) : undefined);
    engine = this.kind.createEngine({
      url: '',
      user,
      token: () => user,
      rows: this.rows,
      open: (_, events) => this.open(events),
      clock: world.clock,
      random: world.random,
      idle: this.idle,
      keep: this.keep ?? 1000,
      prefetchChats: this.prefetchChats ?? 0,
      newId: () => this.name,
      emit,
      broken: (error) => {
        throw error;
      },
    });
    this.engine = engine;
    await world.during(engine.start());
    engine.screen('tab', { activity: world.pick(['active', 'away']), open: [], watch: [] });
    return engine;
  }

  // Opens a transport to the fake server. A test can then call this.change() once, to switch to a second transport as
  // transport/fallback.js does.
  open(events) {
    const { server } = this;
    let way = server.open(events);
    let isOver = false;
    this.change = () => {
      if (isOver || this.engine?.connection.state !== 'online') return;
      this.change = () => {};
      const next = server.open({
        opened() {
          if (isOver) return next.close();
          way.close();
          way = next;
          return events.opened();
        },
        text: (text) => way === next && events.text(text),
        closed: (code, reason) => way === next && events.closed(code, reason),
      });
    };
    const close = () => {
      isOver = true;
      way.close();
    };
    return { buffered: 0, send: (text) => way.send(text), close };
  }
  change() {}

  crash() {
    const { engine } = this;
    this.engine = null;
    this.rows = this.rows.crash();
    engine.close().catch(() => {});
  }
}
