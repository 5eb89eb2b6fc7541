// Functions of Node.js that the worker uses, and that `@types/node` does not declare.

declare global {
  namespace NodeJS {
    interface Process {
      /** Exits immediately. The worker replaces `process.exit`, and must not run the exit handlers of the script. */
      reallyExit(code: number): never;
    }
  }
}

declare module 'module' {
  let _load: (request: string, ...more: unknown[]) => unknown;
  const _extensions: Record<string, (module: { _compile(code: string, path: string): void }, path: string) => void>;
  function _nodeModulePaths(folder: string): string[];
}

export {};
