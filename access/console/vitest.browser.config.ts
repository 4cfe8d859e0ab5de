import { defineConfig } from 'vitest/config';

/** The console in a real browser before a real server: `LUMEO_DIR=… LUMEO_ARCHIVE=… npm run browse`. */
export default defineConfig({
  test: {
    include: ['src/test/browser/**/*.test.ts'],
    globalSetup: 'src/test/browser/prepare.ts',
    fileParallelism: false, // one server, and jobs that change it
    isolate: false, // and one browser
    testTimeout: 600_000,
    expect: { poll: { timeout: 120_000 } },
    hookTimeout: 300_000,
  },
});
