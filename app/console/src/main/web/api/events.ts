import { store } from '../store.ts';
import { merge, refresh } from './live.ts';

/** The server's event stream and its connection state. */

export type Connection = 'connecting' | 'live' | 'lost';

/** The paths that an event may invalidate, in addition to the object in its payload. */
const TOUCHED: Record<string, string[]> = {
  pool: ['/systems', '/overview', '/forecasts', '/series'],
  volume: ['/systems', '/overview', '/retention', '/migrations', '/policies'],
  task: ['/tasks/', '/tasks?'],
  alert: ['/alerts', '/silences', '/overview', '/systems'],
  audit: ['/audit'],
  system: ['/systems', '/overview', '/policies', '/growth', '/forecasts', '/series', '/retention'],
};

const TOGETHER_MILLIS = 400;
const RETRY_MILLIS = 3_000;
const ASK_AGAIN_MILLIS = 15_000;

const connection = store<Connection>('connecting');

export const useConnection = connection.useValue;

/** Subscribes to events and returns a function that unsubscribes. Polls while the stream is down. */
export function listen(): () => void {
  let source: EventSource | undefined;
  let retry: number | undefined;
  let together: number | undefined;
  const touched = new Set<string>();

  const touch = (paths: string[]): void => {
    paths.forEach((path) => touched.add(path));
    together ??= window.setTimeout(() => {
      together = undefined;
      const all = [...touched];
      touched.clear();
      void refresh(...all);
    }, TOGETHER_MILLIS);
  };

  const connect = (): void => {
    source = new EventSource('/api/v1/events');
    source.onopen = () => {
      if (connection.get() === 'lost') {
        void refresh('/'); // catch up on missed events
      }
      connection.set('live');
    };
    source.onerror = () => {
      connection.set('lost');
      if (source?.readyState === EventSource.CLOSED) {
        retry = window.setTimeout(connect, RETRY_MILLIS);
      }
    };
    source.addEventListener('reset', () => touch(['/'])); // something was missed
    for (const [type, paths] of Object.entries(TOUCHED)) {
      source.addEventListener(type, (event) => {
        if (type === 'task') {
          merge(['/tasks'], 'id', JSON.parse((event as MessageEvent<string>).data) as Record<string, unknown>);
        }
        if (
          type === 'audit' &&
          (JSON.parse((event as MessageEvent<string>).data) as { verb: string }).verb.includes('backup.')
        ) {
          touch(['/tasks', '/policies']); // the backups of policies have no task events
        }
        touch(paths);
      });
    }
  };

  connect();
  const asking = window.setInterval(() => {
    if (connection.get() === 'lost') {
      void refresh('/');
    }
  }, ASK_AGAIN_MILLIS);
  return () => {
    source?.close();
    window.clearTimeout(retry);
    window.clearTimeout(together);
    window.clearInterval(asking);
    connection.set('connecting');
  };
}
