/** The names of the functions that a job can define. */
export const functionNames = ['split', 'map', 'combine', 'reduce', 'gather', 'main'];

/** Returns an object with all {@link functionNames}. A value is true if the script exports a function under that name. */
export const definedAmong = (names) => Object.fromEntries(functionNames.map((name) => [name, names.has(name)]));
