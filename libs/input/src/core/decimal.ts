/** Returns the exact text of `scaled` / 10^`decimals`, with this number of decimal places. */
export function formatDecimal(scaled: bigint, decimals: number): string {
  if (decimals === 0) return String(scaled);
  if (scaled < 0n) return `-${formatDecimal(-scaled, decimals)}`;
  const digits = String(scaled).padStart(decimals + 1, '0');
  return `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`;
}
