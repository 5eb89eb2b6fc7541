/** The record of a release waits here until Nx has chosen the version, which names its folder in e2e/releases. */
export const recordFolder = 'artifacts/record';
