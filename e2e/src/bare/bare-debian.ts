/** Returns the root of a minimal Debian, which the test runner builds for `needs('bare-debian')`. Tests share it, so use an overlay. */
export const getBareDebian = (): string => process.env['DAS_TEST_BARE_DEBIAN']!;
