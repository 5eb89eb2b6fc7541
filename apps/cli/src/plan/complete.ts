/** A part of a plan that names all its fields. Most are optional, so a flag that is not copied would otherwise be lost without an error. */
export type Complete<Plan> = Plan & Record<keyof Plan, unknown>;
