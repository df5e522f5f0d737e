// A deterministic simulation with a virtual clock and simulated disks. All behaviour follows from the seed.
import { MemoryRows } from '../../../web/client/storage/memory.js';

// Returns a seeded random number generator (mulberry32).
export function randomFrom(seed) {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let t = Math.imul(state ^ (state >>> 15), state | 1);
    t = (t + Math.imul(t ^ (t >>> 7), t | 61)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  };
}

const settled = () => new Promise((done) => setImmediate(done)); // resolves after all pending microtasks

export class World {
  constructor(seed) {
    this.random = randomFrom(seed);
    this.time = 1000;
    this.timers = [];
    this.clock = {
      now: () => this.time,
      wall: () => 1.8e12 + this.time,
      set: (call, ms) => this.set(call, ms),
      clear: (timer) => {
        if (timer) timer.call = null;
      },
    };
  }

  set(call, ms) {
    const timer = { at: this.time + ms, call };
    let i = this.timers.length;
    while (i > 0 && this.timers[i - 1].at > timer.at) i--;
    this.timers.splice(i, 0, timer);
    return timer;
  }

  pick(all) {
    return all[Math.floor(this.random() * all.length)];
  }

  // Advances the virtual clock by `ms`, running the timers that become due.
  async run(ms) {
    const end = this.time + ms;
    await settled();
    while (this.timers[0]?.at <= end) {
      const timer = this.timers.shift();
      this.time = Math.max(this.time, timer.at);
      if (!timer.call) continue;
      timer.call();
      await settled();
    }
    this.time = end;
  }

  // Advances the virtual clock until the promise settles, and returns its result.
  async during(promise) {
    let result;
    promise.then(
      (value) => (result = { value }),
      (error) => (result = { error }),
    );
    for (let i = 0; i < 10000 && !result; i++) await this.run(10);
    if (!result || result.error) throw result?.error ?? new Error('the promise did not settle');
    return result.value;
  }
}

// Storage whose writes complete in order after a delay. A crash loses the writes in flight.
export class SlowRows extends MemoryRows {
  constructor(world, disk = []) {
    super();
    this.world = world;
    this.disk = disk;
    this.last = 0;
    this.isDown = false;
    for (const batch of disk) this.apply(batch);
  }
  write(batch) {
    if (this.isDown) return new Promise(() => {});
    this.apply(batch);
    const copy = structuredClone(batch);
    this.last = Math.max(this.last, this.world.time + this.world.random() * 8);
    return new Promise((done) => {
      this.world.set(() => {
        if (this.isDown) return;
        this.disk.push(copy);
        done();
      }, this.last - this.world.time);
    });
  }
  crash() {
    this.isDown = true;
    return new SlowRows(this.world, this.disk);
  }
}
