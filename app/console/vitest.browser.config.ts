import { defineConfig } from 'vitest/config';
import type { TestSpecification } from 'vitest/node';
import { BaseSequencer } from 'vitest/node';

/** The screenshots are taken before anything is changed, and the alerts are resolved before a write can raise one that only time ends. */
const ORDER = ['pages', 'hostile', 'remedies', 'jobs', 'storage', 'third', 'backups', 'faults'];

class InOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const place = ({ moduleId }: TestSpecification): number =>
      ORDER.findIndex((name) => moduleId.endsWith(`/${name}.test.ts`));
    return files.toSorted((a, b) => place(a) - place(b));
  }
}

/** Set by `ClusterInChromiumIT`, whose server has a cluster and nothing that the other tests need. */
const isCluster = process.env['LUMEO_CLUSTER'] !== undefined;

/** The console in a real browser before a real server: `LUMEO_DIR=… LUMEO_ARCHIVE=… npm run browse`. */
export default defineConfig({
  test: {
    include: [isCluster ? 'src/test/browser/cluster/*.test.ts' : 'src/test/browser/*.test.ts'],
    globalSetup: isCluster ? [] : ['src/test/browser/prepare.ts'],
    fileParallelism: false, // one server, and jobs that change it
    sequence: { sequencer: InOrder },
    isolate: false, // and one browser
    testTimeout: 600_000,
    expect: { poll: { timeout: 120_000 } },
    hookTimeout: 300_000,
  },
});
