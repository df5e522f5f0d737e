// The interface between the workloads of `make bench-peers` and the driver of each server.
import type { Connection } from './connection.mjs';

export interface Client extends Connection {
  address: string;
  login(token: string): Promise<void>;
  createGroup(members: Client[]): Promise<string>;
  send(address: string, id: number): void;
}

export interface Server {
  pids: number[];
  token(user: string): string;
  connect(user: string, fail: (error: Error) => void): Client;
  /** Counts the stored messages. Only a server that can deliver a message without storing it has this method. */
  archived?(): number;
  stop(): Promise<void>;
}

export interface Product {
  version(): string;
  start(dir: string, options: Options): Promise<Server>;
}

/** One run of a workload against one server. */
export interface Turn {
  server: Server;
  options: Options;
  clients: Client[];
  fail(error: Error): void;
}

/** A sender and its destination. */
export interface Flow {
  sender: Client;
  address: string;
  recipients: number;
}

export type Options = Record<string, number>;
export type Result = Record<string, number>;
