/** Each command with which a user trusts machines prints these lines (ADR 104). */
export const trustLines = [
  'the machines of this cluster get your software, its settings and all your variables, and can change your project',
  'your keys, logins and other documents stay here; for machines that you do not trust, use das run --sandbox',
] as const;
