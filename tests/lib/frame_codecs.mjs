// The two encodings of client frames. Both convert between the bytes of a message and frames in their JSON form, so a
// test can send the same frames in either. The protobuf codec follows proto/client.proto and shares no code with the
// server.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parseProto } from '../../scripts/generate/lib/proto_reader.mjs';
import { Reader, sized, varint } from './protobuf.mjs';

/**
 * @typedef {object} Codec
 * @property {string} subprotocol
 * @property {string} contentType
 * @property {(frames: object[]) => string | Buffer} encode Encodes requests.
 * @property {(bytes: Buffer) => any[]} decode Decodes events.
 */

const VARINT = 0;
const FIXED64 = 1;
const SIZED = 2;
const schema = readFileSync(new URL('../../proto/client.proto', import.meta.url), 'utf8');
const types = new Map(parseProto(schema).map((type) => [type.name, type]));
const member = (type, key, value) => types.get(type).members.find((one) => one[key] === value);
const isVarint = (type) => ['bool', 'uint32', 'uint64'].includes(type) || types.get(type)?.isEnum;

// ---- encoding ----

// Returns the wire type and the bytes of a value.
function encodeValue(type, value) {
  if (types.get(type)?.isEnum) return [VARINT, varint(member(type, 'name', value).number)];
  if (isVarint(type)) return [VARINT, varint(Number(value))];
  if (type === 'fixed64') {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64LE(BigInt(value));
    return [FIXED64, bytes];
  }
  if (types.has(type)) return [SIZED, sized(encodeMessage(type, value))];
  return [SIZED, sized(Buffer.from(type === 'Metadata' ? JSON.stringify(value) : value))];
}

// Omits unknown fields, and like every proto3 library also 0, false and "".
function encodeMessage(type, fields) {
  return Object.entries(fields).flatMap(([name, value]) => {
    const field = member(type, 'name', name);
    if (!field || !value) return [];
    return (field.repeated ? value : [value]).flatMap((item) => {
      const [wireType, bytes] = encodeValue(field.type, item);
      return [...varint(field.number * 8 + wireType), ...bytes];
    });
  });
}

const encodeRequest = ({ id, type, ...body }) =>
  sized(encodeMessage('Request', { id, [type.replace('.', '_')]: body }));

// ---- decoding ----

function decodeValue(type, reader) {
  if (types.get(type)?.isEnum) return member(type, 'number', reader.varint()).name;
  if (isVarint(type)) return type === 'bool' ? reader.varint() !== 0 : reader.varint();
  if (type === 'fixed64') return String(reader.take(8).readBigUInt64LE());
  const bytes = reader.take(reader.varint());
  if (types.has(type)) return decodeMessage(type, new Reader(bytes));
  return type === 'Metadata' ? JSON.parse(String(bytes)) : String(bytes);
}

function decodeAll(reader, decodeOne) {
  const all = [];
  while (reader.rest.length > 0) all.push(decodeOne(reader));
  return all;
}

function decodeMessage(type, reader) {
  const fields = {};
  while (reader.rest.length > 0) {
    const tag = reader.varint();
    const field = member(type, 'number', tag >> 3);
    assert.ok(field, `${type} has no field ${tag >> 3}`);
    const decodeOne = (from) => decodeValue(field.type, from);
    const isPacked = (tag & 7) === SIZED && isVarint(field.type);
    const values = isPacked ? decodeAll(new Reader(reader.take(reader.varint())), decodeOne) : [decodeOne(reader)];
    fields[field.name] = field.repeated ? [...(fields[field.name] ?? []), ...values] : values[0];
  }
  return fields;
}

function decodeEvent(reader) {
  const { id, ...rest } = decodeValue('Event', reader);
  const [[name, body]] = Object.entries(rest);
  return { type: name.replace('_', '.'), ...(id && { id }), ...body };
}

/** @type {Codec} */
export const protobuf = {
  subprotocol: 'parley.v1.protobuf',
  contentType: 'application/x-protobuf',
  encode: (frames) => Buffer.from(frames.flatMap(encodeRequest)),
  decode: (bytes) => decodeAll(new Reader(bytes), decodeEvent),
};

/** @type {Codec} */
export const json = {
  subprotocol: 'parley.v1.json',
  contentType: 'application/x-ndjson',
  encode: (frames) => frames.map((frame) => JSON.stringify(frame)).join('\n'),
  decode: (bytes) =>
    String(bytes)
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line)),
};
