import { defineConfig } from 'vitest/config';

/** Where `npm run dev` finds the server: LUMEO=http://127.0.0.1:9000 npm run dev */
const server = process.env['LUMEO'] ?? 'http://127.0.0.1:9000';

/** It lets in only pages of its own, by their Origin. */
const proxy = { target: server, changeOrigin: true, headers: { origin: server } };

export default defineConfig({
  root: 'src/main/web',
  build: {
    outDir: '../../../target/classes/io/lumeo/console',
    emptyOutDir: true,
    assetsInlineLimit: 0, // what is inline the content security policy refuses
    chunkSizeWarningLimit: 700, // kB; the console is one bundle
    license: { fileName: 'licenses.txt' },
    modulePreload: { polyfill: false },
    rolldownOptions: { checks: { moduleLevelDirective: false } }, // "use client" matters only to server rendering
    target: 'es2023',
  },
  server: { proxy: { '/api/v1': proxy, '/metrics': proxy, '/health': proxy } },
  test: { root: '.', include: ['src/test/web/**/*.test.ts'], testTimeout: 300_000 },
});
