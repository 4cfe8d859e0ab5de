import type { Message, Task } from './model.ts';

/** An error response from the server, with its cause, subject and remedy. */
export class Problem extends Error {
  readonly status: number;
  readonly title: string;
  /** Empty if the response did not come from the server. */
  readonly code: string;
  /** The reason and each remedy, if they can be translated. */
  readonly messages: Message[];

  constructor(status: number, title: string, detail: string, code = '', messages?: Message[] | null) {
    super(detail);
    this.name = 'Problem';
    this.status = status;
    this.title = title;
    this.code = code;
    this.messages = messages ?? [];
  }
}

/** Converts a task failure to a request error. */
export function problemOf({ status, title, detail, code, messages }: NonNullable<Task['problem']>): Problem {
  return new Problem(status, title, detail, code, messages);
}

/** The server could not be reached. */
export class Unreachable extends Error {
  override name = 'Unreachable';
}

let csrf = '';
let whenSignedOut = (): void => undefined;

/** Sets the CSRF token that is sent with every change. */
export function signWith(value: string): void {
  csrf = value;
}

export function onSignedOut(listener: () => void): void {
  whenSignedOut = listener;
}

export type Method = 'POST' | 'PUT' | 'PATCH' | 'DELETE';

export interface Answer<T> {
  body: T;
  etag: string | null;
  status: number;
}

interface Options {
  ifMatch?: string | null;
  /** Lets the server respond immediately with a task for a long operation. */
  mayTakeLong?: boolean;
}

export async function get<T>(path: string): Promise<T> {
  return (await ask<T>('GET', path)).body;
}

/** Sends an idempotent change: a retry after a lost response returns the original result. */
export async function change<T>(method: Method, path: string, body?: unknown): Promise<T> {
  return (await ask<T>(method, path, body)).body;
}

/** Starts a potentially long operation. Returns a task unless it has already completed. */
export async function begin(method: Method, path: string, body?: unknown): Promise<Task | null> {
  const answer = await ask<Task>(method, path, body, { mayTakeLong: true });
  return answer.status === 202 ? answer.body : null;
}

/** Saves the response as a file. */
export async function download(path: string, body: unknown, name: string): Promise<void> {
  save(await (await send('POST', path, body, {})).blob(), name);
}

/** Saves a file. Its type is fixed here, so that no browser renders it. */
export function save(content: Blob | string, name: string): void {
  const href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  window.setTimeout(() => URL.revokeObjectURL(href), 60_000); // Safari reads it after the click
}

export async function ask<T>(
  method: Method | 'GET',
  path: string,
  body?: unknown,
  options: Options = {},
): Promise<Answer<T>> {
  const response = await send(method, path, body, options);
  const text = await response.text();
  return {
    body: (text === '' ? null : JSON.parse(text)) as T,
    etag: response.headers.get('ETag'),
    status: response.status,
  };
}

async function send(method: string, path: string, body: unknown, options: Options): Promise<Response> {
  const headers: Record<string, string> = { Accept: 'application/json' };
  if (method !== 'GET') {
    headers['X-CSRF-Token'] = csrf;
    headers['Idempotency-Key'] = crypto.randomUUID?.() ?? `${Date.now()}-${Math.random()}`;
  }
  if (body !== undefined) {
    headers['Content-Type'] = 'application/json';
  }
  if (options.ifMatch) {
    headers['If-Match'] = options.ifMatch;
  }
  if (options.mayTakeLong) {
    headers['Prefer'] = 'respond-async';
  }
  const session = csrf;
  let response: Response;
  try {
    response = await fetch(`/api/v1${path}`, {
      method,
      headers,
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
  } catch (failure) {
    throw new Unreachable(String(failure));
  }
  if (!response.ok) {
    // A late response from the previous session must not end the current one.
    if (response.status === 401 && path !== '/session' && session === csrf) {
      whenSignedOut();
    }
    throw await problem(response);
  }
  return response;
}

async function problem(response: Response): Promise<Problem> {
  const text = await response.text();
  try {
    const { title, detail, code, messages } = JSON.parse(text) as Partial<NonNullable<Task['problem']>>;
    return new Problem(response.status, title ?? response.statusText, detail ?? text, code, messages);
  } catch {
    // The response came from an intermediary such as a proxy, so there are no further details.
    return new Problem(response.status, response.statusText, text.slice(0, 300));
  }
}
