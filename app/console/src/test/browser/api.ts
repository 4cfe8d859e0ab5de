import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { Configuration, Pool, System, Volume } from '../../main/web/api/model.ts';

/** The server that is visited, asked as a program asks it: with the token of its owner. */

export const directory = process.env['LUMEO_DIR'] ?? 'lumeo-data';
const token = readFileSync(join(directory, 'token'), 'utf8').trim();
const { restHost, restPort } = JSON.parse(readFileSync(join(directory, 'server.json'), 'utf8')) as {
  restHost: string;
  restPort: number;
};
export const server = process.env['LUMEO_URL'] ?? `http://${restHost}:${restPort}`;

export const PASSWORD = 'correct horse battery staple';

/** As a program with the owner's token asks. */
export async function api<T>(
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<T> {
  const response = await fetch(`${server}/api/v1${path}`, {
    method,
    headers: {
      ...headers,
      Authorization: `Bearer ${token}`,
      ...(body === undefined ? {} : { 'Content-Type': 'application/json' }),
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) {
    throw new Error(`${method} ${path}: ${response.status} ${text}`);
  }
  return (text === '' ? null : JSON.parse(text)) as T;
}

/** The system that the server serves itself. */
export const LOCAL = '/systems/local';

export async function createVolume(name: string, sizeBytes: number): Promise<void> {
  const [pool] = await api<Pool[]>('GET', `${LOCAL}/pools`);
  await api('POST', `${LOCAL}/volumes`, { name, pool: pool?.uuid, sizeBytes });
}

/**
 * Adds a host to the configuration, and returns when it has been polled.
 *
 * @param more is appended, where the last list of the file is that of the policies
 * @returns what puts the configuration back
 */
export async function addHost(name: string, fields: string, more = ''): Promise<() => Promise<void>> {
  const { text } = await api<Configuration>('GET', '/configuration');
  await api('PUT', '/configuration', {
    text: text.replace(/^hosts: \[/m, `hosts: [{name: ${name}, ${fields}}, `) + more,
    comment: `add ${name}`,
  });
  while ((await api<System[]>('GET', '/systems')).find((system) => system.name === name)?.state !== 'ok') {
    await setTimeout(100);
  }
  return () => api('PUT', '/configuration', { text, comment: `remove ${name}` });
}

/** Speaks NBD to a volume, as a virtual machine does. Returns when the server has seen the client go. */
export async function nbd(volume: string, command: string): Promise<string> {
  const look = (): Promise<Volume & { isOpen: boolean }> => api('GET', `${LOCAL}/volumes/${volume}`);
  const output = execFileSync('qemu-io', ['-f', 'raw', '-c', command, (await look()).address ?? ''], {
    encoding: 'utf8',
  });
  while ((await look()).isOpen) {
    await setTimeout(50);
  }
  return output;
}
