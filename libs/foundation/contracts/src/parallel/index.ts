/* The entry point `@das/contracts/parallel`: the placeholders of a command, which follow the rules of GNU parallel (ADR 24). */
export * from './item-values.js';
export * from './placeholders.js';
