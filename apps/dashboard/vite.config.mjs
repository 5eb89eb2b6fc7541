import { defineConfig } from 'vite';

export default defineConfig({
  root: import.meta.dirname,
  // Addresses are relative, so that the page works even if a proxy serves it below another path.
  base: './',
  // The API replaces this text with a new nonce in each response.
  html: { cspNonce: '{nonce}' },
  build: {
    // Small files are not embedded as `data:` addresses, because the security policy of the page allows such addresses only for images.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    rolldownOptions: {
      // Packages mark modules for React servers. A page in the browser ignores these marks, so the warnings about them are not printed.
      onLog: (level, log, handle) => log.code === 'MODULE_LEVEL_DIRECTIVE' || handle(level, log),
    },
  },
});
