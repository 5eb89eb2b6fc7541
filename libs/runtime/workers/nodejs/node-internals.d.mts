// Functions of Node.js that the worker uses, and that `@types/node` does not declare.

declare global {
  namespace NodeJS {
    interface Process {
      /** Exits immediately. The worker replaces `process.exit`, and must not run the exit handlers of the script. */
      reallyExit(code: number): never;
    }
    interface Module {
      _compile(code: string, path: string, format: 'module' | 'commonjs'): void;
    }
  }
}

declare module 'module' {
  let _load: (request: string, ...more: unknown[]) => unknown;
  let _resolveFilename: (request: string, parent?: { filename?: string | null }, ...more: unknown[]) => string;
  const _extensions: Record<string, (module: Module, path: string) => void>;
  function registerHooks(hooks: object): unknown;
  function _nodeModulePaths(folder: string): string[];
}

export {};
