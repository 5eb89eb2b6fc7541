const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  return crc;
});

/** Returns the CRC-32 (IEEE 802.3) of ASCII text as eight hexadecimal digits. A core cannot import `node:zlib`. */
export function calculateCrc(text: string): string {
  let crc = -1;
  for (let at = 0; at < text.length; at += 1) crc = (crc >>> 8) ^ crcTable[(crc ^ text.charCodeAt(at)) & 0xff]!;
  return (~crc >>> 0).toString(16).padStart(8, '0');
}
