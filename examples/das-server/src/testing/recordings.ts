import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface RecordedRequest {
  readonly method: string;
  readonly path: string;
  readonly request?: unknown;
  readonly status: number;
  readonly response: unknown;
}

export interface RecordedAnswer {
  readonly assignment_metta: Readonly<Record<string, string>>;
  readonly handles: readonly string[][];
  readonly metta_expressions: readonly string[][];
}

/** A message of a stream. Master has its answers in `params`, and release 1.2.0 in `data`. */
export interface RecordedMessage {
  readonly params?: { readonly answers?: RecordedAnswer[] };
  readonly data?: RecordedAnswer[];
}

export interface RecordedStream {
  readonly websocket: string;
  readonly messages: readonly RecordedMessage[];
  /** Missing if the stream never ended. */
  readonly close?: { readonly code: number; readonly reason: string };
}

export type Exchange = RecordedRequest | RecordedStream;

const folder = join(__dirname, '../../recordings');
/** The names of all recordings. All except `1.2.0` are from master. */
export const recordingNames = readdirSync(folder).map((file) => file.replace(/\.json$/, ''));

/** Returns the exchanges with a real server, by the name of the case. */
export const readRecording = (name: string): Record<string, Exchange[]> =>
  JSON.parse(readFileSync(join(folder, `${name}.json`), 'utf8')) as Record<string, Exchange[]>;

/** Returns the answers in all streams of a case. */
export const listAnswers = (exchanges: readonly Exchange[]): RecordedAnswer[] =>
  exchanges
    .flatMap((exchange) => ('messages' in exchange ? exchange.messages : []))
    .flatMap(({ params, data }) => params?.answers ?? data ?? []);
